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
internal static class IdempotencyScope
{
    private const char Call = 'c';
    private const char Batch = 'b';
    private const char Queued = 'm';

    public static ReadOnlySpan<byte> JobPrefix => "job-of/"u8;

    private static ReadOnlySpan<byte> MessagePrefix => "idempotency/m/"u8;

    /// <summary>Returns whether a system key belongs to an idempotency record.</summary>
    public static bool IsRecordKey(ReadOnlySpan<byte> key) => key.StartsWith("idempotency/"u8);

    /// <summary>Returns whether a system key belongs to the record of a message or job.</summary>
    public static bool IsMessageKey(ReadOnlySpan<byte> key) =>
        key.StartsWith(MessagePrefix) && key[MessagePrefix.Length..].Contains((byte)'/');

    /// <summary>Returns the function's name in the system key of a message or job.</summary>
    public static string FunctionOf(ReadOnlySpan<byte> key) =>
        Encoding.UTF8.GetString(key[MessagePrefix.Length..EndOfFunction(key)]);

    /// <summary>Returns the system key of a message or job under another name of its function.</summary>
    public static byte[] WithFunction(ReadOnlySpan<byte> key, string name) =>
        [.. MessagePrefix, .. Encoding.UTF8.GetBytes(name), .. key[EndOfFunction(key)..]];

    /// <summary>Returns the key of the system record that maps an idempotency key to its job.</summary>
    public static byte[] JobOf(ReadOnlySpan<byte> key) => [.. JobPrefix, .. key];

    /// <summary>Returns the system key for a function call.</summary>
    public static byte[] OfCall(
        FunctionAddress function,
        string principal,
        string key,
        RecordScope scope = default
    ) => Of(Call, scope.Function ?? function.Function, principal, key, scope);

    /// <summary>Returns the system key for a message's idempotency key.</summary>
    /// <remarks>
    /// If the message has no principal, pass the app's name as <paramref name="principal"/>. The
    /// app's functions and host code then share the same idempotency keys.
    /// </remarks>
    public static byte[] OfMessage(
        string principal,
        FunctionAddress target,
        string key,
        RecordScope scope = default
    ) => Of(Queued, scope.Function ?? target.Function, principal, key, scope);

    /// <summary>Returns the system key for a message that an app sends with an idempotency key.</summary>
    public static byte[] OfMessage(Message message, string app, RecordScope scope) =>
        OfMessage(message.Principal ?? app, message.Target, message.Options.IdempotencyKey!, scope);

    /// <summary>Returns the system key for a batch that host code commits.</summary>
    public static byte[] OfBatch(string key, RecordScope scope = default) =>
        Of(Batch, "", "", key, scope);

    /// <summary>Returns the partition key at the end of a record's key, or null.</summary>
    public static string? PartitionKeyOf(ReadOnlySpan<byte> key)
    {
        var rest = key["idempotency/c/".Length..];
        rest = rest[(rest.IndexOf((byte)'/') + 1 + SHA256.HashSizeInBytes)..];
        return rest.IsEmpty ? null : Encoding.UTF8.GetString(rest);
    }

    /// <summary>Returns the key that shows the tenant of a record without that partition key.</summary>
    public static byte[] MarkOf(string tenant, ReadOnlySpan<byte> key) =>
        [.. Encoding.UTF8.GetBytes($"tenant/{tenant}/"), .. key];

    private static int EndOfFunction(ReadOnlySpan<byte> key) =>
        MessagePrefix.Length + key[MessagePrefix.Length..].IndexOf((byte)'/');

    private static byte[] Of(
        char kind,
        string function,
        string principal,
        string key,
        RecordScope within
    )
    {
        var head = Encoding.UTF8.GetBytes($"idempotency/{kind}/{function}/");
        var principalBytes = Encoding.UTF8.GetByteCount(principal);
        var scope = new byte[sizeof(int) + principalBytes + Encoding.UTF8.GetByteCount(key)];
        BinaryPrimitives.WriteInt32LittleEndian(scope, principalBytes);
        Encoding.UTF8.GetBytes(principal, scope.AsSpan(sizeof(int)));
        Encoding.UTF8.GetBytes(key, scope.AsSpan(sizeof(int) + principalBytes));
        if (within.Tenant is { } tenant)
        {
            // No UTF-8 text contains 0xFF.
            scope = [.. scope, 0xFF, .. Encoding.UTF8.GetBytes(tenant)];
        }

        return
        [
            .. head,
            .. SHA256.HashData(scope),
            .. Encoding.UTF8.GetBytes(within.PartitionKey ?? ""),
        ];
    }
}

/// <summary>The values within which an idempotency key is unique.</summary>
/// <param name="PartitionKey">Partition key of the operation in a keyed layout. Otherwise null.</param>
/// <param name="Tenant">Empty for work without a tenant. Null if tenants share their keys.</param>
internal readonly record struct RecordScope(string? PartitionKey, string? Tenant)
{
    /// <summary>Another name of the operation's function. Null for the name in the operation.</summary>
    public string? Function { get; init; }

    /// <summary>This scope, and the scope from before tenants were separated if that differs.</summary>
    public RecordScope[] WithShared =>
        Tenant is null ? [this] : [this, this with { Tenant = null }];

    public static RecordScope In(KeyPartitioner? layout, string? key, string? tenant) =>
        new(layout is { IsKeyed: true } ? key : null, tenant);
}
