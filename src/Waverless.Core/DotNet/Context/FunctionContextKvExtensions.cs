using System.Buffers;
using System.Text;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Tenancy;

namespace Waverless.Runtime;

/// <summary>Extension methods for reading and writing keys.</summary>
public static class FunctionContextKvExtensions
{
    /// <summary>Reads a key. Returns null if the key does not exist.</summary>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="key">
    /// Key declared with <c>Reads</c>, or the key that started the invocation.
    /// </param>
    /// <exception cref="InvocationRefusedException">
    /// The key is not declared, or the store failed.
    /// </exception>
    public static async ValueTask<KvEntry?> GetAsync(this FunctionContext context, KvKey key)
    {
        ArgumentNullException.ThrowIfNull(context);

        // Without a capacity, the writer would allocate at least 256 bytes.
        var into = new ArrayBufferWriter<byte>(16);
        var read = await context.GetAsync(key, into);
        return read.Found
            ? new KvEntry(key, into.WrittenMemory, read.Number, read.DeadlineMs)
            : null;
    }

    /// <summary>
    /// Reads the value of a key as UTF-8 text. Returns null if the key does not exist.
    /// </summary>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="key">
    /// Key declared with <c>Reads</c>, or the key that started the invocation.
    /// </param>
    /// <exception cref="InvocationRefusedException">
    /// The key is not declared, or the store failed.
    /// </exception>
    public static async ValueTask<string?> GetTextAsync(this FunctionContext context, KvKey key) =>
        await context.GetAsync(key) is { } entry ? Encoding.UTF8.GetString(entry.Value.Span) : null;

    /// <summary>
    /// Reads all keys that begin with a prefix. The keys are read in pages, and each page is a
    /// separate snapshot.
    /// </summary>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="prefix">
    /// Prefix of the keys. It must begin with the literal prefix of a declared pattern.
    /// </param>
    /// <exception cref="InvocationRefusedException">
    /// The prefix is not declared, or the store failed.
    /// </exception>
    public static IAsyncEnumerable<KvEntry> ScanAsync(this FunctionContext context, KvKey prefix) =>
        TenantSequence.Bind(ScanAllAsync(context, prefix));

    /// <summary>Writes the value of a key.</summary>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="key">Key declared with <c>Writes</c>.</param>
    /// <param name="value">Value to write. May be empty.</param>
    /// <exception cref="InvocationRefusedException">
    /// The key is not declared, the value is too large, or the store is full.
    /// </exception>
    public static ValueTask SetAsync(
        this FunctionContext context,
        KvKey key,
        ReadOnlyMemory<byte> value
    )
    {
        ArgumentNullException.ThrowIfNull(context);
        return context.SetAsync(key, value.Span);
    }

    /// <summary>Writes the value of a key as UTF-8 text.</summary>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="key">Key declared with <c>Writes</c>.</param>
    /// <param name="value">Text to write.</param>
    /// <exception cref="InvocationRefusedException">
    /// The key is not declared, the value is too large, or the store is full.
    /// </exception>
    public static ValueTask SetTextAsync(this FunctionContext context, KvKey key, string value)
    {
        ArgumentNullException.ThrowIfNull(context);
        Span<byte> small = stackalloc byte[256];
        return value is not null && Encoding.UTF8.TryGetBytes(value, small, out var length)
            ? context.SetAsync(key, small[..length])
            : context.SetAsync(key, Encoding.UTF8.GetBytes(value!).AsSpan());
    }

    /// <summary>Writes the value of a key. The value expires after a time span.</summary>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="key">Key declared with <c>Writes</c>.</param>
    /// <param name="value">Value to write. May be empty.</param>
    /// <param name="lifetime">
    /// Time after which the value expires, measured in store time from the commit. At least 1 ms.
    /// </param>
    /// <exception cref="InvocationRefusedException">
    /// The key is not declared, the value is too large, or the store is full.
    /// </exception>
    public static ValueTask SetAsync(
        this FunctionContext context,
        KvKey key,
        ReadOnlyMemory<byte> value,
        TimeSpan lifetime
    )
    {
        ArgumentNullException.ThrowIfNull(context);
        return context.WriteAsync(new KvBatch().Set(key, value.Span, lifetime));
    }

    /// <summary>
    /// Writes the value of a key as UTF-8 text. The value expires after a time span.
    /// </summary>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="key">Key declared with <c>Writes</c>.</param>
    /// <param name="value">Text to write.</param>
    /// <param name="lifetime">
    /// Time after which the value expires, measured in store time from the commit. At least 1 ms.
    /// </param>
    /// <exception cref="InvocationRefusedException">
    /// The key is not declared, the value is too large, or the store is full.
    /// </exception>
    public static ValueTask SetTextAsync(
        this FunctionContext context,
        KvKey key,
        string value,
        TimeSpan lifetime
    ) => context.SetAsync(key, Encoding.UTF8.GetBytes(value), lifetime);

    private static async IAsyncEnumerable<KvEntry> ScanAllAsync(
        FunctionContext context,
        KvKey prefix
    )
    {
        ArgumentNullException.ThrowIfNull(context);
        var range = KvRange.Prefix(prefix).InPages();
        while (true)
        {
            var page = await context.ScanAsync(range);
            foreach (var entry in page.Entries)
            {
                yield return entry;
            }

            if (page.Next is not { } next)
            {
                yield break;
            }

            range = range with { From = next };
        }
    }
}
