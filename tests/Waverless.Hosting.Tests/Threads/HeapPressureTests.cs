using System.Diagnostics;

namespace Waverless.Hosting.Threads;

public sealed class HeapPressureTests
{
    private const long MiB = 1 << 20;

    private readonly HeapPressure _pressure = new(new(384 * MiB));

    [Fact]
    public void Full_collections_of_a_filled_heap_limit_the_threads_until_they_end()
    {
        _pressure.Add(collections: 1, 200 * MiB, Stopwatch.Frequency);
        Assert.Equal(int.MaxValue, _pressure.ThreadsMax);

        _pressure.Add(collections: 2, 200 * MiB, 2 * Stopwatch.Frequency);
        _pressure.Add(collections: 2, 10 * MiB, 3 * Stopwatch.Frequency);
        Assert.Equal(12, _pressure.ThreadsMax);

        _pressure.Add(collections: 3, 200 * MiB, 5 * Stopwatch.Frequency);
        Assert.Equal(int.MaxValue, _pressure.ThreadsMax);
    }

    [Fact]
    public void Full_collections_of_a_small_heap_limit_nothing()
    {
        _pressure.Add(collections: 1, 10 * MiB, Stopwatch.Frequency);
        _pressure.Add(collections: 2, 10 * MiB, 2 * Stopwatch.Frequency);

        Assert.Equal(int.MaxValue, _pressure.ThreadsMax);
    }
}
