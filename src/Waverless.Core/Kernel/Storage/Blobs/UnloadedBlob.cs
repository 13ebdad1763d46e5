using System.Buffers;
using System.Runtime.InteropServices;
using Waverless.Invocations;

namespace Waverless.Kv;

/// <summary>The value of a blob in a scan. Has the blob's length, and throws when it is read.</summary>
internal sealed class UnloadedBlob(KvKey key) : MemoryManager<byte>
{
    /// <summary>Replaces the descriptors in a page, so that no code takes them for content.</summary>
    public static async ValueTask<KvPage> MarkAsync(ValueTask<KvPage> reading)
    {
        var page = await reading;
        KvEntry[]? marked = null;
        for (var at = 0; at < page.Entries.Count; at++)
        {
            var entry = page.Entries[at];
            if (BlobDescriptor.Decode(entry.Value.Span) is { } blob)
            {
                using var value = new UnloadedBlob(entry.Key);
                marked ??= [.. page.Entries];
                marked[at] = entry with
                {
                    Value = value.CreateMemory(int.CreateSaturating(blob.Length)),
                };
            }
        }

        return marked is null ? page : page with { Entries = marked };
    }

    public static bool Is(ReadOnlyMemory<byte> value) =>
        MemoryMarshal.TryGetMemoryManager<byte, UnloadedBlob>(value, out _);

    public override Span<byte> GetSpan() => throw Refusal();

    public override MemoryHandle Pin(int elementIndex = 0) => throw Refusal();

    public override void Unpin() { }

    protected override void Dispose(bool disposing) { }

    private InvocationRefusedException Refusal() =>
        new(
            InvocationStatus.TooLarge,
            $"'{key}' is a blob, which a scan does not load. Use GetAsync or OpenBlobReadAsync."
        );
}
