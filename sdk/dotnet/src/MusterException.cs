using System;

namespace Muster
{
    /// <summary>Something is wrong. The message says what, and what to do.</summary>
    public sealed class MusterException : Exception
    {
        internal MusterException(Code code, string text, string remedy, string item) : base(text + ": " + remedy)
        {
            Code = code;
            Text = text;
            Remedy = remedy;
            Item = item;
        }

        /// <summary>To test for, such as <see cref="Muster.Code.LIMIT_EXCEEDED"/>.</summary>
        public Code Code { get; }

        /// <summary>The same as Code, such as <see cref="MusterError.LimitExceeded"/>.</summary>
        public MusterError Error => (MusterError)Code;

        /// <summary>What happened.</summary>
        public string Text { get; }

        /// <summary>What a person can do next.</summary>
        public string Remedy { get; }

        /// <summary>The license item that it is about, "LicenseId/ItemId", or "".</summary>
        public string Item { get; }
    }
}
