using System;
using System.Collections.Generic;
using System.Runtime.InteropServices;
using System.Text;

namespace Muster
{
    /// <summary>muster.h by P/Invoke. Texts go as UTF-8 bytes that end with zero. Processes have to be of 64 bits.</summary>
    internal static class Native
    {
        private const string Library = "muster";

        [DllImport(Library)] internal static extern int muster_open(ref OptionsStruct options, out IntPtr client, byte[] error);
        [DllImport(Library)] internal static extern void muster_finish();
        [DllImport(Library)] internal static extern void muster_send_all();
        [DllImport(Library)] internal static extern void muster_finish_at_signals();
        [DllImport(Library)] internal static extern int muster_check(
            byte[] licenseKey, ref OptionsStruct options, long timeout, ref DiagnosisStruct diagnosis, byte[] error);
        [DllImport(Library)] internal static extern int muster_check_in(ClientHandle client, long timeout, byte[] error);
        [DllImport(Library)] internal static extern int muster_valid(ClientHandle client, byte[] error);
        [DllImport(Library)] internal static extern int muster_add(ClientHandle client, byte[] module, long count, byte[] error);
        [DllImport(Library)] internal static extern int muster_send(ClientHandle client, long timeout, byte[] error);
        [DllImport(Library)] internal static extern int muster_start(ClientHandle client, byte[] error);
        [DllImport(Library)] internal static extern int muster_problem(ClientHandle client, byte[] error);
        [DllImport(Library)] internal static extern int muster_release(ClientHandle client, long timeout, byte[] error);
        [DllImport(Library)] internal static extern int muster_close(IntPtr client, long timeout, byte[] error);
        [DllImport(Library)] internal static extern int muster_get_grant(ClientHandle client, ref GrantStruct grant, byte[] error);
        [DllImport(Library)] internal static extern int muster_module(ClientHandle client, uint index, byte[] name, UIntPtr size, byte[] error);
        [DllImport(Library)] internal static extern int muster_get_state(ClientHandle client, ref StateStruct state, byte[] error);
        [DllImport(Library)] internal static extern int muster_next_event(
            IntPtr client, long timeout, ref EventStruct next, byte[] error);
        [DllImport(Library)] internal static extern int muster_add_code(
            ClientHandle client, byte[] module, byte[] code, UIntPtr size, out int counted, byte[] error);
        [DllImport(Library)] internal static extern int muster_adder_open(
            ClientHandle client, long interval, out ulong adder, byte[] error);
        [DllImport(Library)] internal static extern int muster_adder_add(
            ulong adder, byte[] module, long count, byte[] error);
        [DllImport(Library)] internal static extern int muster_adder_add_code(
            ulong adder, byte[] module, byte[] code, UIntPtr size, out int counted, byte[] error);
        [DllImport(Library)] internal static extern int muster_adder_flush(ulong adder, byte[] error);
        [DllImport(Library)] internal static extern int muster_adder_close(ulong adder, byte[] error);
        [DllImport(Library)] internal static extern int muster_wait_check_in(
            ClientHandle client, long time, long timeout, out IntPtr wait, byte[] error);
        [DllImport(Library)] internal static extern int muster_wait_start(
            byte[] licenseKey, byte[] vendorKey, byte[] product, ref OptionsStruct options,
            out IntPtr wait, byte[] error);
        [DllImport(Library)] internal static extern int muster_wait_feature(
            ClientHandle client, byte[] module, out IntPtr wait, byte[] error);
        [DllImport(Library)] internal static extern int muster_feature_valid(IntPtr feature, byte[] error);
        [DllImport(Library)] internal static extern int muster_feature_add(IntPtr feature, long count, byte[] error);
        [DllImport(Library)] internal static extern int muster_feature_close(IntPtr feature, byte[] error);
        [DllImport(Library)] internal static extern int muster_wait_next(
            IntPtr wait, long timeout, ref ProgressStruct progress, byte[] error);
        [DllImport(Library)] internal static extern int muster_wait_close(IntPtr wait, byte[] error);
        [DllImport(Library)] internal static extern int muster_borrow(
            ClientHandle client, long until, long timeout, byte[] error);
        [DllImport(Library)] internal static extern int muster_make_device_code(
            byte[] product, ref OptionsStruct options, byte[] portal, byte[] code, byte[] error);
        [DllImport(Library)] internal static extern int muster_get_device_code(
            ClientHandle client, byte[] portal, byte[] code, byte[] error);
        [DllImport(Library)] internal static extern int muster_get_value(
            ClientHandle client, uint index, ref ValueStruct value, byte[] error);
        [DllImport(Library)] internal static extern int muster_get_remaining(
            ClientHandle client, out long remaining, byte[] error);
        [DllImport(Library)] internal static extern IntPtr muster_version();
        [DllImport(Library)] internal static extern IntPtr muster_code_name(int code);

        [StructLayout(LayoutKind.Sequential)]
        internal struct OptionsStruct
        {
            internal int Size, Version;
            internal IntPtr Directory, LicenseKey, VendorKey, Product, Edition, Deployment, Modules, ChargeWay, Validation, ClientUuid;
            internal int Instances, Copied;
            internal IntPtr Label;
            internal int NoLabel, Quiet;
            internal long StartTimeout;
            internal IntPtr Released;
            internal long WaitForSeat;
            internal IntPtr Portal, User;
            internal int KeepSeat, Reserved;
        }

        [StructLayout(LayoutKind.Sequential)]
        internal struct GrantStruct
        {
            internal int Size, Modules;
            internal long Issued, ActiveUntil;
            internal int Instances, InGrace;
            [MarshalAs(UnmanagedType.ByValArray, SizeConst = 256)] internal byte[] Project, LicenseId, ItemId;
            [MarshalAs(UnmanagedType.ByValArray, SizeConst = 64)] internal byte[] ChargeWay;
            internal long Expires, GraceUntil;
            internal ulong Quota;
            [MarshalAs(UnmanagedType.ByValArray, SizeConst = 256)] internal byte[] Edition;
            [MarshalAs(UnmanagedType.ByValArray, SizeConst = 8)] internal byte[] Every;
            internal long UpdatesUntil, BorrowSeconds;
            internal int Values, Borrowed, DeviceLicense, Reserved;
        }

        [StructLayout(LayoutKind.Sequential)]
        internal struct ValueStruct
        {
            internal int Size, Reserved;
            [MarshalAs(UnmanagedType.ByValArray, SizeConst = 256)] internal byte[] Name, Text;
        }

        [StructLayout(LayoutKind.Sequential)]
        internal struct ProgressStruct
        {
            internal int Size, Position, Granted, Reserved;
            internal IntPtr Client;
        }

        [StructLayout(LayoutKind.Sequential)]
        internal struct StateStruct
        {
            internal int Size, Reserved;
            internal long Now, RenewAt;
            internal ulong Unsent, Reserved2;
            [MarshalAs(UnmanagedType.ByValArray, SizeConst = 40)] internal byte[] ClientUuid;
            [MarshalAs(UnmanagedType.ByValArray, SizeConst = 1024)] internal byte[] Damaged;
            internal ulong Limited, Left;
        }

        [StructLayout(LayoutKind.Sequential)]
        internal struct EventStruct
        {
            internal int Size, Kind;
            [MarshalAs(UnmanagedType.ByValArray, SizeConst = 16)] internal byte[] Name;
            [MarshalAs(UnmanagedType.ByValArray, SizeConst = 256)] internal byte[] Text;
            internal int Position, Reserved;
        }

        [StructLayout(LayoutKind.Sequential)]
        internal struct DiagnosisStruct
        {
            internal int Size, Ok, Code;
            [MarshalAs(UnmanagedType.ByValArray, SizeConst = 20)] internal byte[] Step;
            [MarshalAs(UnmanagedType.ByValArray, SizeConst = 512)] internal byte[] Remedy;
            [MarshalAs(UnmanagedType.ByValArray, SizeConst = 1024)] internal byte[] Summary;
            [MarshalAs(UnmanagedType.ByValArray, SizeConst = 16384)] internal byte[] Report;
        }

        // muster_error: its size, the code, and three texts.
        private const int ItemAt = 8, TextAt = ItemAt + 128, RemedyAt = TextAt + 1024, ErrorSize = RemedyAt + 256;

        internal static byte[] NewError()
        {
            var error = new byte[ErrorSize];
            BitConverter.GetBytes(ErrorSize).CopyTo(error, 0);
            return error;
        }

        internal static MusterException Exception(byte[] error) =>
            new MusterException((Code)BitConverter.ToInt32(error, 4), Text(error, TextAt), Text(error, RemedyAt), Text(error, ItemAt));

        internal static string Text(byte[] bytes, int from = 0) =>
            Encoding.UTF8.GetString(bytes, from, Array.IndexOf(bytes, (byte)0, from) - from);

        internal static string Text(IntPtr text)
        {
            var bytes = new List<byte>();
            for (var i = 0; Marshal.ReadByte(text, i) != 0; i++) bytes.Add(Marshal.ReadByte(text, i));
            return Encoding.UTF8.GetString(bytes.ToArray());
        }

        internal static byte[] Bytes(string text)
        {
            if (text != null && text.IndexOf('\0') >= 0) throw new ArgumentException("a text for muster holds a zero character");
            return Encoding.UTF8.GetBytes(text + "\0");
        }
    }

    /// <summary>Texts that stay in their place during a call.</summary>
    internal sealed class Texts : IDisposable
    {
        private readonly List<GCHandle> pinned = new List<GCHandle>();

        internal IntPtr Add(string text)
        {
            var handle = GCHandle.Alloc(Native.Bytes(text), GCHandleType.Pinned);
            pinned.Add(handle);
            return handle.AddrOfPinnedObject();
        }

        public void Dispose() => pinned.ForEach(handle => handle.Free());
    }

    /// <summary>An open client. A handle that owns it closes it when it is collected, never during a call.</summary>
    internal sealed class ClientHandle : SafeHandle
    {
        internal ClientHandle(IntPtr client, bool owns) : base(IntPtr.Zero, owns) => SetHandle(client);

        /// <summary>Sends for at most some milliseconds, and closes. Calls that are under way end; Dispose would wait for them.</summary>
        internal int End(long sending, byte[] error)
        {
            var code = Native.muster_close(handle, sending, error);
            SetHandleAsInvalid();
            return code;
        }

        public override bool IsInvalid => handle == IntPtr.Zero;

        protected override bool ReleaseHandle() => Native.muster_close(handle, 0, null) == 0;
    }
}
