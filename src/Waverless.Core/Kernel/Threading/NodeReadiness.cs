namespace Waverless.Concurrency;

/// <summary>
/// Tracks whether a node is ready to serve calls. If the node is used before the host has started it,
/// this class initializes the node on demand. Thread-safe.
/// </summary>
internal sealed class NodeReadiness
{
    private readonly TaskCompletionSource _ready = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private int _isUsed;

    /// <summary>
    /// An instance that is always ready, for callers that do not need a started node.
    /// </summary>
    public static NodeReadiness Always { get; } = CreateReady();

    /// <summary>
    /// Callback that initializes the node on first use. Null if only the host initializes the node.
    /// </summary>
    public Func<Task>? Open { get; init; }

    public DataUse Use { get; } = new();

    /// <summary>Whether the node serves calls.</summary>
    public bool IsReady => _ready.Task.IsCompletedSuccessfully;

    /// <summary>
    /// Task that completes when the node serves calls. The task is cancelled if the node stops
    /// first, and fails if initialization fails. Reading this property does not initialize the node.
    /// </summary>
    public Task Task => _ready.Task;

    /// <summary>Initializes the node on first use, and returns <see cref="Task"/>.</summary>
    public Task EnsureOpen()
    {
        if (
            !_ready.Task.IsCompleted
            && Open is { } open
            && Interlocked.Exchange(ref _isUsed, 1) == 0
        )
        {
            _ = OpenAsync(open);
        }

        return _ready.Task;
    }

    public void Set() => _ready.TrySetResult();

    /// <summary>Fails <see cref="Task"/> because the node cannot be initialized.</summary>
    public void Fail(Exception failure) => _ready.TrySetException(failure);

    public void Cancel() => _ready.TrySetCanceled(CancellationToken.None);

    private async Task OpenAsync(Func<Task> open)
    {
        try
        {
            await open();
        }
        catch (Exception failure)
        {
            Fail(failure);
        }
    }

    private static NodeReadiness CreateReady()
    {
        var always = new NodeReadiness();
        always.Set();
        return always;
    }
}
