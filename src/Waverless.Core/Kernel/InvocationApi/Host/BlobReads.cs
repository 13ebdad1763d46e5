using System.Buffers;
using Waverless.Apps;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.Invocations;

/// <summary>Converts stored values to the values that a function reads.</summary>
internal interface IReadFilter : IPlugin
{
    /// <summary>Returns the buffer that receives a stored value in place of the function's buffer.</summary>
    IBufferWriter<byte> Wrap(IBufferWriter<byte> into);

    ValueTask<KvRead> FilterAsync(
        ValueTask<KvRead> reading,
        KvKey key,
        IBufferWriter<byte> wrapped,
        IInvocationHost host,
        CancellationToken ct
    );

    ValueTask<IReadOnlyList<KvEntry?>> FilterAsync(
        ValueTask<IReadOnlyList<KvEntry?>> reading,
        IInvocationHost host,
        CancellationToken ct
    );

    ValueTask<KvPage> FilterAsync(
        ValueTask<KvPage> reading,
        InstanceKind reader,
        IInvocationHost host,
        CancellationToken ct
    );
}

/// <summary>Replaces the descriptors of blobs with their content.</summary>
internal sealed class BlobReads : IReadFilter
{
    // Sandboxes replace the descriptors themselves, within their own limits.
    public bool AppliesTo(DeployedFunction function) =>
        function.App.Traits.Kind != InstanceKind.Owned;

    public IBufferWriter<byte> Wrap(IBufferWriter<byte> into) => new BlobContent(into);

    public ValueTask<KvRead> FilterAsync(
        ValueTask<KvRead> reading,
        KvKey key,
        IBufferWriter<byte> wrapped,
        IInvocationHost host,
        CancellationToken ct
    ) =>
        ((BlobContent)wrapped).CompleteAsync(
            key,
            reading,
            host,
            static (host, key, ct) => host.OpenBlobReadAsync(key, ct),
            ct
        );

    public ValueTask<IReadOnlyList<KvEntry?>> FilterAsync(
        ValueTask<IReadOnlyList<KvEntry?>> reading,
        IInvocationHost host,
        CancellationToken ct
    ) => BlobContent.ResolveAsync(reading, host.OpenBlobReadAsync, ct);

    public ValueTask<KvPage> FilterAsync(
        ValueTask<KvPage> reading,
        InstanceKind reader,
        IInvocationHost host,
        CancellationToken ct
    ) =>
        reader == InstanceKind.Managed
            ? UnloadedBlob.MarkAsync(reading)
            : BlobContent.ResolveAsync(reading, host.OpenBlobReadAsync, ct);
}
