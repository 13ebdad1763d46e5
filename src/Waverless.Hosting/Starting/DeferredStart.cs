using System.Diagnostics.CodeAnalysis;
using Waverless.Hosting.Cluster;
using Waverless.Nodes;

namespace Waverless.Hosting;

/// <summary>Holds the steps of a host's start that would connect to its database. Thread-safe.</summary>
/// <remarks>In a host without a database, each step runs at once.</remarks>
internal sealed class DeferredStart(ISharedDatabase? database = null)
{
    private readonly Steps _joined = new(isDue: database is null);
    private readonly Steps _opened = new(isDue: database is null);
    private readonly TaskCompletionSource _resumed = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private volatile Task? _postponed;

    public bool HasDatabase => database is not null;

    /// <summary>Whether a <see cref="NodeSource"/> disposes a node that is created from now on.</summary>
    public bool HasSource { get; set; }

    /// <summary>Null until the node has been created.</summary>
    public Node? Node { get; set; }

    /// <summary>Runs a step when the node has its id, before the node deploys its apps.</summary>
    public void WhenJoined(Action step) => _joined.Add(step);

    /// <summary>Runs a step when the node serves calls.</summary>
    public void WhenOpen(Action step) => _opened.Add(step);

    public void SetJoined() => _joined.Run();

    public void SetOpen() => _opened.Run();

    /// <summary>Keeps the node's start, with the caller's execution context, until it is resumed.</summary>
    public void Postpone(Func<Task> start)
    {
        _postponed = RunAsync();

        async Task RunAsync()
        {
            await _resumed.Task.ConfigureAwait(false);
            await start().ConfigureAwait(false);
        }
    }

    /// <summary>Completes a postponed start. Does nothing if there is none.</summary>
    public Task ResumeAsync()
    {
        if (_postponed is not { } start)
        {
            return Task.CompletedTask;
        }

        _resumed.TrySetResult();
        return start;
    }

    /// <inheritdoc cref="ResumeAsync"/>
    [SuppressMessage("Usage", "VSTHRD002", Justification = "Runs at startup, in synchronous code.")]
    public void Resume() => ResumeAsync().GetAwaiter().GetResult();

    private sealed class Steps(bool isDue)
    {
        private readonly List<Action> _waiting = [];
        private bool _isDue = isDue;

        public void Add(Action step)
        {
            lock (_waiting)
            {
                if (!_isDue)
                {
                    _waiting.Add(step);
                    return;
                }
            }

            step();
        }

        public void Run()
        {
            lock (_waiting)
            {
                _isDue = true;
            }

            _waiting.ForEach(step => step());
        }
    }
}
