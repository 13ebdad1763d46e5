using Waverless.Kv;

namespace Waverless.Simulation.Clusters;

/// <summary>A bucket whose requests take time, so that a node can crash during them.</summary>
internal sealed class SimBucket(SimLoop loop) : IObjectStore
{
    private readonly MemoryObjectStore _objects = new();

    /// <summary>Share of the writes and deletions that take effect, but whose response is lost.</summary>
    public double LostResponses { get; set; }

    public int Reads { get; private set; }

    public async ValueTask WriteAsync(
        string name,
        ReadOnlyMemory<byte> content,
        CancellationToken ct
    )
    {
        await DelayAsync();
        await _objects.WriteAsync(name, content, ct);
        await RespondAsync();
    }

    public async ValueTask<ObjectContent?> OpenReadAsync(
        string name,
        long offset,
        long count,
        CancellationToken ct
    )
    {
        Reads++;
        await DelayAsync();
        return await _objects.OpenReadAsync(name, offset, count, ct);
    }

    public async ValueTask DeleteAsync(string name, CancellationToken ct)
    {
        await DelayAsync();
        await _objects.DeleteAsync(name, ct);
        await RespondAsync();
    }

    public IAsyncEnumerable<ObjectEntry> ListAsync(string prefix, CancellationToken ct) =>
        _objects.ListAsync(prefix, ct);

    private Task DelayAsync() =>
        Task.Delay(TimeSpan.FromMilliseconds(loop.Random.Next(1, 20)), loop.Clock);

    private async Task RespondAsync()
    {
        await DelayAsync();
        if (loop.Random.NextDouble() < LostResponses)
        {
            throw new StorageException(
                StorageError.Unavailable,
                "The response of the bucket was lost."
            );
        }
    }
}
