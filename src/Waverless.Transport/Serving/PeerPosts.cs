using System.Diagnostics.CodeAnalysis;
using Google.Protobuf;

namespace Waverless.Transport.Serving;

/// <summary>
/// Ensures that the one-way messages from one other node are processed one at a time, even while a
/// new connection from that node replaces an old one.
/// </summary>
[SuppressMessage(
    "Design",
    "CA1001:Types that own disposable fields should be disposable",
    Justification = "A SemaphoreSlim needs no disposal unless its wait handle is used."
)]
internal sealed class PeerPosts
{
    private readonly SemaphoreSlim _semaphore = new(1);
    private ByteString? _boot;
    private ulong _generation;

    /// <summary>
    /// Records the link of a message. Returns false if a message of a later link has overtaken the
    /// message. Call this between <see cref="WaitAsync"/> and <see cref="Release"/>.
    /// </summary>
    public bool TryAdvance(ByteString boot, ulong generation)
    {
        if (generation < _generation && boot == _boot)
        {
            return false;
        }

        (_boot, _generation) = (boot, generation);
        return true;
    }

    public Task WaitAsync(CancellationToken ct) => _semaphore.WaitAsync(ct);

    public void Release() => _semaphore.Release();
}
