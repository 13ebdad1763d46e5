using System.Buffers;
using System.Buffers.Text;
using Waverless.Apps;
using Waverless.Entities.Keys;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Scripts.Languages;
using Waverless.Wasm.Platform;

namespace Waverless.Scripts.Operations;

/// <summary>Reads and writes keys for a script. The node checks the manifest's permissions.</summary>
internal static class StoreOperations
{
    public static async Task<ScriptReply> GetAsync(OperationContext context, Operation operation)
    {
        var options = new OperationOptions(operation.Json, "key", "binary");
        var (key, isBinary) = (KeyOf(options), options.Flag("binary"));
        var value = new ArrayBufferWriter<byte>();
        if (!(await context.Host.GetAsync(key, value, context.Ending)).Found)
        {
            return Replies.False;
        }

        if (BlobDescriptor.Decode(value.WrittenSpan) is null)
        {
            return Replies.True with
            {
                Body = isBinary
                    ? value.WrittenMemory
                    : context.App.MarkEntity(context.Call, key, value.WrittenMemory),
            };
        }

        await using var content = new ReplyBuffer(context, operation);
        return await TryCopyBlobAsync(context, key, content)
            ? Replies.True with
            {
                Body = content.Written,
            }
            : Replies.False;
    }

    public static async Task<ScriptReply> SetAsync(OperationContext context, Operation operation)
    {
        var options = new OperationOptions(operation.Json, "key", "ttl");
        var (key, lifetime) = (KeyOf(options), options.FindDuration("ttl", least: 1));
        if (BlobDescriptor.Decode(operation.Body) is not null)
        {
            throw PlatformException.InvalidArgument(
                "The value has the format that the store reserves for blobs."
            );
        }

        context.Loops.CheckWrite(key.Span, isDelete: false, expires: lifetime is not null);
        await context.WriteAsync(
            lifetime is { } span
                ? new KvBatch().Set(key, operation.Body, span)
                : new KvBatch().Set(key, operation.Body)
        );
        return Replies.Null;
    }

    public static async Task<ScriptReply> DeleteAsync(OperationContext context, Operation operation)
    {
        var key = KeyOf(new(operation.Json, "key"));
        context.Loops.CheckWrite(key.Span, isDelete: true, expires: false);
        await context.WriteAsync(new KvBatch().Delete(key));
        return Replies.Null;
    }

    public static async Task<ScriptReply> ListAsync(OperationContext context, Operation operation)
    {
        var range = RangeOf(operation);
        var page = range.HasLimit
            ? await ScanAsync(context, range)
            : await WholeScan.ReadAsync(
                range,
                (context, operation),
                ScanAndHoldAsync,
                PlatformException.TooLarge
            );
        var (entries, next) = (new List<(string Key, long Length)>(), page.Next);
        await using var values = new ReplyBuffer(context, operation);
        foreach (var entry in page.Entries.Where(entry => !IsReserved(entry.Key)))
        {
            var start = values.Length;
            if (BlobDescriptor.Decode(entry.Value.Span) is not { } blob)
            {
                values.Write(
                    range.IsKeysOnly
                        ? []
                        : context.App.MarkEntity(context.Call, entry.Key, entry.Value).Span
                );
            }
            else if (
                range.HasLimit
                && entries.Count > 0
                && start + blob.Length > BlobStore.ChunkBytes
            )
            {
                next = entry.Key;
                break;
            }
            else if (!await TryCopyBlobAsync(context, entry.Key, values))
            {
                continue;
            }

            entries.Add((GuestArguments.Text(entry.Key.Span, "key"), values.Length - start));
        }

        return Replies.Members(
            json =>
            {
                json.WriteStartArray("entries");
                foreach (var (key, length) in entries)
                {
                    json.WriteStartObject();
                    json.WriteString("key", key);
                    json.WriteNumber("length", length);
                    json.WriteEndObject();
                }

                json.WriteEndArray();
                if (next is { } cursor)
                {
                    json.WriteString("cursor", Base64Url.EncodeToString(cursor.Span));
                }
            },
            values.Written
        );
    }

    private static KvKey KeyOf(OperationOptions options)
    {
        KvKey key = options.Text("key");
        return key.Utf8.IsEmpty ? throw PlatformException.InvalidArgument("The key is empty.")
            : IsReserved(key)
                ? throw new InvocationRefusedException(
                    InvocationStatus.PermissionDenied,
                    $"Keys that begin with '{IndexKeys.Prefix}' are reserved for indexes."
                )
            : key;
    }

    private static bool IsReserved(KvKey key) =>
        QualifiedKey.TrySplit(key.Span, out _, out var local) && DerivedKeys.Contains(local);

    private static KvRange RangeOf(Operation operation)
    {
        var options = new OperationOptions(
            operation.Json,
            "prefix",
            "limit",
            "reverse",
            "cursor",
            "keysOnly"
        );
        var cursor = options.FindText("cursor") ?? "";
        return Base64Url.IsValid(cursor)
            ? new GuestScan(
                KvKey.FromString(options.FindText("prefix") ?? ""),
                default,
                default,
                options.FindInteger("limit"),
                options.Flag("reverse"),
                new KvKey(Base64Url.DecodeFromChars(cursor))
            )
            {
                IsKeysOnly = options.Flag("keysOnly"),
            }.ToRange()
            : throw PlatformException.BadCursor(
                "'cursor' must be the cursor of the previous page."
            );
    }

    /// <summary>Reads a page, which counts as memory of the call until the operation ends.</summary>
    private static async ValueTask<KvPage> ScanAndHoldAsync(
        (OperationContext Context, Operation Operation) list,
        KvRange range
    )
    {
        list.Context.ThrowIfInterrupted();
        var page = await ScanAsync(list.Context, range);
        if (page.Next is not null)
        {
            list.Context.Hold(list.Operation, WholeScan.SizeOf(page));
        }

        return page;
    }

    private static async ValueTask<KvPage> ScanAsync(OperationContext context, KvRange range)
    {
        if (
            context.Host is not INodeHost node
            || PartitionedScan.LayoutToMerge(node, range) is not { } layout
        )
        {
            return await context.Host.ScanAsync(range, context.Ending);
        }

        // The merge reads partitions concurrently, but a host allows one operation at a time.
        using var mutex = new SemaphoreSlim(1);
        var partitions = layout.PartitionsOf(range.From.Span, range.To.Span);
        return await MergedScan.ReadPageAsync(layout, partitions, range, new KvLimits(), ReadAsync);

        async ValueTask<KvPage> ReadAsync(int number, KvRange part)
        {
            await mutex.WaitAsync(context.Ending);
            try
            {
                context.ThrowIfInterrupted();
                return await node.ScanAsync(
                    layout.IdOf(number),
                    part,
                    isDetached: false,
                    context.Ending
                );
            }
            finally
            {
                mutex.Release();
            }
        }
    }

    /// <summary>Returns false if the key has been deleted.</summary>
    private static async ValueTask<bool> TryCopyBlobAsync(
        OperationContext context,
        KvKey key,
        ReplyBuffer into
    )
    {
        context.Reserve(0);
        using var reader = await context.Host.OpenBlobReadAsync(key, context.Ending);
        if (reader is null)
        {
            return false;
        }

        // The node keeps each reader, with one chunk, until the invocation ends.
        var buffer = new byte[Math.Clamp(reader.Length, 4 << 10, BlobStore.ChunkBytes)];
        context.Keep(buffer.Length);
        var position = 0L;
        while (await reader.ReadAsync(position, buffer, context.Ending) is > 0 and var count)
        {
            into.Write(buffer, 0, count);
            position += count;
        }

        return true;
    }
}
