namespace Waverless.Released.Running;

/// <summary>Limits the work of all releases that runs at once.</summary>
internal sealed class Lanes(int jobs) : IDisposable
{
    /// <summary>Samples and rolling updates. Beside another cluster, hosts miss their heartbeats.</summary>
    public Lane Clusters { get; } = new(1);

    /// <summary>The other test projects.</summary>
    public Lane Tests { get; } = new(jobs);

    /// <summary>The builds of the releases, which have a lower priority.</summary>
    public Lane Builds { get; } = new(jobs);

    public void Dispose()
    {
        Clusters.Dispose();
        Tests.Dispose();
        Builds.Dispose();
    }
}

/// <summary>Runs a limited number of steps at once, in the order of their arrival.</summary>
internal sealed class Lane(int width) : IDisposable
{
    private readonly SemaphoreSlim _places = new(width);

    public async Task RunAsync(Func<Task> step)
    {
        await _places.WaitAsync();
        try
        {
            await step();
        }
        finally
        {
            _places.Release();
        }
    }

    public void Dispose() => _places.Dispose();
}
