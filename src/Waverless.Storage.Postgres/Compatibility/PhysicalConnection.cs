using System.Buffers.Binary;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Text;
using Npgsql;

namespace Waverless.Storage.Postgres.Compatibility;

/// <summary>
/// Saves the round trips that would test a pooled connection and mark its transaction. Npgsql has no public
/// way to do so. If its version lacks the members, the callers make these round trips.
/// </summary>
/// <remarks>
/// The members only postpone the test. If they show a fault, the node discards any run that has started,
/// and the result comes from a run on a tested connection. The defaults of 1.3 do not use this type.
/// </remarks>
internal readonly struct PhysicalConnection(object connector)
{
    private const string Connector = "Npgsql.Internal.NpgsqlConnector, Npgsql";

    private static bool s_isSupported = true;

    /// <summary>Responses to prepended statements that have not arrived. Also valid after a break.</summary>
    public int PendingResponses => PendingOf(connector);

    /// <summary>Whether the server has closed the idle connection or has sent a message on it.</summary>
    public bool HasInput
    {
        get
        {
            try
            {
                return SocketOf(connector).Poll(0, SelectMode.SelectRead);
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                return true;
            }
        }
    }

    /// <summary>Returns null if Npgsql lacks the members, or has not bound the connection.</summary>
    public static PhysicalConnection? Of(NpgsqlConnection connection)
    {
        try
        {
            if (s_isSupported && ConnectorOf(connection) is { } found)
            {
                _ = (SocketOf(found), PendingOf(found));
                return new(found);
            }
        }
        catch (Exception e) when (e is MissingMemberException or TypeLoadException)
        {
            s_isSupported = false;
        }

        return null;
    }

    /// <summary>Returns the protocol's message for statements without parameters.</summary>
    public static byte[] Encode(string sql)
    {
        var query = Encoding.ASCII.GetBytes($"Q....{sql}\0");
        BinaryPrimitives.WriteInt32BigEndian(query.AsSpan(1), query.Length - 1);
        return query;
    }

    /// <summary>Sends statements with the next command, as Npgsql sends <c>BEGIN</c>.</summary>
    public bool TryPrepend(byte[] query, int statements)
    {
        try
        {
            Prepend(connector, query, responses: statements + 1);
            return true;
        }
        catch (MissingMemberException)
        {
            s_isSupported = false;
            return false;
        }
    }

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_Connector")]
    [return: UnsafeAccessorType(Connector)]
    private static extern object? ConnectorOf(NpgsqlConnection connection);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_socket")]
    private static extern ref Socket SocketOf([UnsafeAccessorType(Connector)] object owner);

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_PendingPrependedResponses")]
    private static extern int PendingOf([UnsafeAccessorType(Connector)] object owner);

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "PrependInternalMessage")]
    private static extern void Prepend(
        [UnsafeAccessorType(Connector)] object owner,
        byte[] message,
        int responses
    );
}
