using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Waverless.Apps;
using Waverless.Kv.Messages;

namespace Waverless.Invocations.Idempotency;

/// <summary>
/// Creates the system keys under which idempotency records are stored. A system key contains the
/// kind of the operation, the function, and a hash of the principal and the idempotency key. The
/// format of these keys is part of the disk format.
/// </summary>
/// <remarks>A scope is the partition key of the operation in a keyed layout, or null.</remarks>
internal static class IdempotencyScope
{
    private const char Call = 'c';
    private const char Batch = 'b';
    private const char Queued = 'm';

    /// <summary>Returns whether a system key belongs to an idempotency record.</summary>
    public static bool IsRecordKey(ReadOnlySpan<byte> key) => key.StartsWith("idempotency/"u8);

    /// <summary>Returns the system key for a function call.</summary>
    public static byte[] OfCall(
        FunctionAddress function,
        string principal,
        string key,
        string? scope = null
    ) => Of(Call, function.Function, principal, key, scope);

    /// <summary>Returns the system key for a message's idempotency key.</summary>
    /// <remarks>
    /// If the message has no principal, pass the app's name as <paramref name="principal"/>. The
    /// app's functions and host code then share the same idempotency keys.
    /// </remarks>
    public static byte[] OfMessage(
        string principal,
        FunctionAddress target,
        string key,
        string? scope = null
    ) => Of(Queued, target.Function, principal, key, scope);

    /// <summary>Returns the system key for a message that an app sends with an idempotency key.</summary>
    public static byte[] OfMessage(Message message, string app, string? scope) =>
        OfMessage(message.Principal ?? app, message.Target, message.Options.IdempotencyKey!, scope);

    /// <summary>Returns the system key for a batch that host code commits.</summary>
    public static byte[] OfBatch(string key, string? scope = null) => Of(Batch, "", "", key, scope);

    private static byte[] Of(
        char kind,
        string function,
        string principal,
        string key,
        string? partitionKey
    )
    {
        var head = Encoding.UTF8.GetBytes($"idempotency/{kind}/{function}/");
        var principalBytes = Encoding.UTF8.GetByteCount(principal);
        var scope = new byte[sizeof(int) + principalBytes + Encoding.UTF8.GetByteCount(key)];
        BinaryPrimitives.WriteInt32LittleEndian(scope, principalBytes);
        Encoding.UTF8.GetBytes(principal, scope.AsSpan(sizeof(int)));
        Encoding.UTF8.GetBytes(key, scope.AsSpan(sizeof(int) + principalBytes));
        return [.. head, .. SHA256.HashData(scope), .. Encoding.UTF8.GetBytes(partitionKey ?? "")];
    }
}
