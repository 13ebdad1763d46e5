using System.Buffers;
using System.ComponentModel;

namespace Waverless.Kv;

/// <summary>
/// A snapshot of one partition. All reads see the same commits and the same store time. The store
/// keeps the data of the snapshot on disk until the snapshot is disposed. Not thread-safe.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IReadSnapshot : IDisposable
{
    /// <summary>
    /// Revision number up to which the snapshot contains all commits. The snapshot may also contain
    /// later commits.
    /// </summary>
    ulong Number { get; }

    /// <summary>Reads one key into <paramref name="into"/>.</summary>
    /// <param name="key">The key.</param>
    /// <param name="area">Area that contains the key.</param>
    /// <param name="into">Receives the value if the key is present.</param>
    /// <param name="ct">Cancels the operation.</param>
    ValueTask<KvRead> GetAsync(
        KvKey key,
        KeyArea area,
        IBufferWriter<byte> into,
        CancellationToken ct
    );

    /// <summary>Reads one page of a range.</summary>
    /// <param name="range">Range to read.</param>
    /// <param name="area">Area that contains the keys.</param>
    /// <param name="ct">Cancels the operation.</param>
    ValueTask<KvPage> ScanAsync(KvRange range, KeyArea area, CancellationToken ct);
}
