namespace Waverless.Simulation;

/// <summary>
/// Queues the tasks of one node for the single thread of a <see cref="SimLoop"/>.
/// </summary>
internal sealed class LoopScheduler(SimLoop loop) : TaskScheduler
{
    private readonly List<Task> _held = [];
    private bool _isKilled;
    private bool _isPaused;

    /// <summary>Number of this scheduler, in the order of creation.</summary>
    public int Number { get; } = loop.NextNumber();

    public override int MaximumConcurrencyLevel => 1;

    /// <summary>Drops all tasks of a crashed node.</summary>
    public void Kill() => _isKilled = true;

    /// <summary>Suspends the node. Its tasks stay in the queue.</summary>
    public void Pause() => _isPaused = true;

    public void Resume()
    {
        _isPaused = false;
        foreach (var task in _held)
        {
            loop.Queue(this, task);
        }

        _held.Clear();
    }

    public Task Start(Func<Task> work) =>
        Task
            .Factory.StartNew(
                () => KeepOnLoop(work()),
                CancellationToken.None,
                TaskCreationOptions.DenyChildAttach,
                this
            )
            .Unwrap();

    public void Execute(Task task)
    {
        if (_isKilled)
        {
            return;
        }

        if (_isPaused)
        {
            _held.Add(task);
        }
        else
        {
            TryExecuteTask(task);
        }
    }

    protected override void QueueTask(Task task)
    {
        if (!_isKilled)
        {
            loop.Queue(this, task);
        }
    }

    protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) => false;

    protected override IEnumerable<Task> GetScheduledTasks() => [];

    // Unwrap would continue such a task on the thread pool.
    private static Task KeepOnLoop(Task task) =>
        task.CreationOptions.HasFlag(TaskCreationOptions.RunContinuationsAsynchronously)
            ? AwaitAsync(task)
            : task;

    private static async Task AwaitAsync(Task task) => await task;
}
