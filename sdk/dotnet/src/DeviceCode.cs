using System;

namespace Muster
{
    /// <summary>What a person enters or scans to get a device license.</summary>
    public sealed class DeviceCode
    {
        // muster_device_code: its size, a reserved word, and four texts.
        private const int TextAt = 8, ContentAt = TextAt + 64, SvgAt = ContentAt + 512, TerminalAt = SvgAt + 32768;
        private const int Size = TerminalAt + 12288;

        internal DeviceCode(Action<byte[]> fill)
        {
            var code = new byte[Size];
            BitConverter.GetBytes(Size).CopyTo(code, 0);
            fill(code);
            Text = Native.Text(code, TextAt);
            Content = Native.Text(code, ContentAt);
            Svg = Native.Text(code, SvgAt);
            Terminal = Native.Text(code, TerminalAt);
        }

        /// <summary>The code, in nine groups of five.</summary>
        public string Text { get; }

        /// <summary>What the QR code holds.</summary>
        public string Content { get; }

        /// <summary>The QR code as a picture.</summary>
        public string Svg { get; }

        /// <summary>The QR code in lines, for light text on a dark background.</summary>
        public string Terminal { get; }

        public override string ToString() => Text;
    }
}
