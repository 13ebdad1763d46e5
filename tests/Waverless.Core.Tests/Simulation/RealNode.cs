using System.Collections.Concurrent;
using Waverless.Concurrency;
using Waverless.Nodes;
using Waverless.Storage;

namespace Waverless.Simulation;

/// <summary>
/// A node with real threads and the real clock, to find races that the simulation cannot.
/// </summary>
internal sealed class RealNode : IAsyncDisposable
{
    private readonly GuestThreads _threads;

    public RealNode(Sim apps, int guestThreads)
    {
        _threads = new GuestThreads(guestThreads);
        Node = new Node(
            new NodeParts
            {
                Engine = new MemoryStorageEngine(SimHost.StorageLimits),
                Contexts = SimHost.CreateContexts(),
                Settings = SimHost.Complete(new()),
                Runtimes = [apps.Runtime],
                Threads = _threads,
                Time = TimeProvider.System,
                Scheduler = TaskScheduler.Default,
                Random = new Random(1),
                Meters = new TestMeters(),
                Loggers = new CheckedLoggers(),
            }
        );
    }

    public Node Node { get; }

    public Task StartAsync(Sim apps) =>
        Node.StartAsync(apps.Apps.Select(apps.Runtime.Version), CancellationToken.None);

    public async ValueTask DisposeAsync()
    {
        await Node.DisposeAsync();
        _threads.Dispose();
    }

    /// <summary>A fixed number of threads, each of which runs its work to the end.</summary>
    private sealed class GuestThreads : IGuestThreads, IDisposable
    {
        [ThreadStatic]
        private static bool t_isGuest;

        private readonly BlockingCollection<IThreadWork> _work = [];

        public GuestThreads(int count)
        {
            ThreadsMax = count;
            for (var i = 0; i < count; i++)
            {
                new Thread(Run) { IsBackground = true }.Start();
            }
        }

        public int ThreadsMax { get; }

        public bool IsGuestThread => t_isGuest;

        public bool TryEnterInline() => false;

        public void ExitInline()
        {
            // Work never runs inline.
        }

        public bool TryQueue(IThreadWork work)
        {
            lock (_work)
            {
                return !_work.IsAddingCompleted && _work.TryAdd(work);
            }
        }

        public void BeginWait()
        {
            // There are as many permits as threads.
        }

        public void EndWait()
        {
            // There are as many permits as threads.
        }

        public void Dispose()
        {
            lock (_work)
            {
                _work.CompleteAdding();
            }
        }

        private void Run()
        {
            t_isGuest = true;
            foreach (var work in _work.GetConsumingEnumerable())
            {
                work.Run();
            }
        }
    }
}
