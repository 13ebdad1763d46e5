namespace Waverless.Processes.Instances;

/// <summary>Provides the processes of an app version. Thread-safe.</summary>
internal interface IInstanceSource : IAsyncDisposable
{
    /// <summary>Starts a process and waits until it is ready.</summary>
    /// <exception cref="StartFailedException">The process did not become ready.</exception>
    /// <exception cref="OperationCanceledException">The start was cancelled.</exception>
    Task<ProcessInstance> StartAsync(CancellationToken ct);

    /// <summary>
    /// Returns whether this object can use an idle process to speed up later process starts.
    /// </summary>
    bool CanOptimize(ProcessInstance idle);

    /// <summary>
    /// Uses an idle process to speed up later process starts, for example by creating a checkpoint.
    /// </summary>
    /// <param name="idle">Process without calls. The caller must not use it afterwards.</param>
    /// <param name="ct">Cancelled when the app is unloaded.</param>
    /// <returns>A process that is ready: either the idle process or its replacement.</returns>
    Task<ProcessInstance> OptimizeAsync(ProcessInstance idle, CancellationToken ct);
}
