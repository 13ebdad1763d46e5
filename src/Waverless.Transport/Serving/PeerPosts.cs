using System.Diagnostics.CodeAnalysis;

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

    public Task WaitAsync(CancellationToken ct) => _semaphore.WaitAsync(ct);

    public void Release() => _semaphore.Release();
}
