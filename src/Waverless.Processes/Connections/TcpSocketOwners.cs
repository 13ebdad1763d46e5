using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Waverless.Processes.Connections;

/// <summary>Asks Linux which user owns a TCP socket. The manual page sock_diag(7) has the formats.</summary>
/// <remarks>Unlike a search of /proc/net/tcp, a query is fast for any number of sockets.</remarks>
internal static partial class TcpSocketOwners
{
    private const int Netlink = 16;
    private const int RawWithoutInheritance = 0x80003;
    private const int SocketDiagnostics = 4;
    private const int DoNotWait = 0x40;
    private const ushort ByFamily = 20;

    /// <summary>Whether the system answers queries. A sandbox or a kernel can lack this feature.</summary>
    public static bool IsSupported { get; } = OperatingSystem.IsLinux() && FindsOwnSocket();

    /// <summary>Returns the user of the socket with these ends. Null if no process has that socket.</summary>
    public static uint? Find(IPEndPoint local, IPEndPoint remote)
    {
        using var kernel = new SafeFileHandle(
            Open(Netlink, RawWithoutInheritance, SocketDiagnostics),
            ownsHandle: true
        );
        Span<byte> query = stackalloc byte[Query.Length];
        Query.Write(query, local, remote);
        if (kernel.IsInvalid || Send(kernel, query, (nuint)query.Length, 0) != query.Length)
        {
            return null;
        }

        // The kernel has answered when the query is sent.
        Span<byte> answer = stackalloc byte[Answer.Length];
        return Receive(kernel, answer, (nuint)answer.Length, DoNotWait) == answer.Length
            ? Answer.ReadUser(answer, remote.Port)
            : null;
    }

    private static bool FindsOwnSocket()
    {
        try
        {
            using var socket = new Socket(
                AddressFamily.InterNetwork,
                SocketType.Stream,
                ProtocolType.Tcp
            );
            socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
            socket.Listen();
            return Find((IPEndPoint)socket.LocalEndPoint!, new(IPAddress.Any, 0))
                == PeerIdentity.EffectiveUser();
        }
        catch (SocketException)
        {
            return false;
        }
    }

    [LibraryImport("libc", EntryPoint = "socket")]
    private static partial int Open(int family, int type, int protocol);

    [LibraryImport("libc", EntryPoint = "send")]
    private static partial nint Send(
        SafeFileHandle socket,
        ReadOnlySpan<byte> bytes,
        nuint length,
        int flags
    );

    [LibraryImport("libc", EntryPoint = "recv")]
    private static partial nint Receive(
        SafeFileHandle socket,
        Span<byte> bytes,
        nuint length,
        int flags
    );

    /// <summary>A struct nlmsghdr of 16 bytes, followed by a struct inet_diag_req_v2.</summary>
    private static class Query
    {
        public const int Length = 72;

        private const ushort IsRequest = 1;
        private const byte Internet = 2;
        private const byte Internet6 = 10;
        private const uint LoopbackInterface = 1;
        private const ulong NoCookie = ulong.MaxValue;

        public static void Write(Span<byte> query, IPEndPoint local, IPEndPoint remote)
        {
            // The kernel finds a socket with IPv4-mapped addresses in this form too.
            var family = local.AddressFamily == AddressFamily.InterNetwork ? Internet : Internet6;
            query.Clear();
            MemoryMarshal.Write(query, Length);
            MemoryMarshal.Write(query[4..], ByFamily);
            MemoryMarshal.Write(query[6..], IsRequest);
            query[16] = family;
            query[17] = (byte)ProtocolType.Tcp;
            BinaryPrimitives.WriteUInt16BigEndian(query[24..], (ushort)local.Port);
            BinaryPrimitives.WriteUInt16BigEndian(query[26..], (ushort)remote.Port);
            local.Address.TryWriteBytes(query[28..], out _);
            remote.Address.TryWriteBytes(query[44..], out _);
            MemoryMarshal.Write(query[60..], LoopbackInterface);
            MemoryMarshal.Write(query[64..], NoCookie);
        }
    }

    /// <summary>A struct nlmsghdr of 16 bytes, followed by a struct inet_diag_msg or an error.</summary>
    private static class Answer
    {
        public const int Length = 88;

        public static uint? ReadUser(ReadOnlySpan<byte> answer, int remotePort)
        {
            var isSocket = MemoryMarshal.Read<ushort>(answer[4..]) == ByFamily;

            // Without such a connection, the kernel describes a socket that listens on the local port.
            var isRequested = BinaryPrimitives.ReadUInt16BigEndian(answer[22..]) == remotePort;

            // A closed socket has no inode, and the kernel can report root as its user.
            var isOpen = MemoryMarshal.Read<uint>(answer[84..]) != 0;
            return isSocket && isRequested && isOpen
                ? MemoryMarshal.Read<uint>(answer[80..])
                : null;
        }
    }
}
