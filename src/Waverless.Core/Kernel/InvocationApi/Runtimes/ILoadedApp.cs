using Waverless.Invocations;

namespace Waverless.Runtime;

/// <summary>A loaded app version that can run invocations. Thread-safe.</summary>
public interface ILoadedApp : IAsyncDisposable
{
    /// <summary>Describes how the app runs its invocations.</summary>
    AppTraits Traits { get; }

    /// <summary>
    /// Starts the app to check that it can run, before it replaces another version. For example,
    /// starts a process and waits until it is ready. The default implementation does nothing.
    /// </summary>
    /// <param name="ct">Cancels the start.</param>
    /// <exception cref="Apps.AppRejectedException">
    /// The app did not start. The exception contains the app's output.
    /// </exception>
    ValueTask StartAsync(CancellationToken ct) => ValueTask.CompletedTask;

    /// <summary>
    /// Starts instances in advance. This is a hint that the implementation may ignore. The default
    /// implementation does nothing.
    /// </summary>
    /// <param name="instances">
    /// Number of concurrent invocations for which a warm instance should be available.
    /// </param>
    /// <param name="ct">Cancels the operation.</param>
    ValueTask WarmAsync(int instances, CancellationToken ct) => ValueTask.CompletedTask;

    /// <summary>
    /// Stops idle instances because the node expects fewer invocations. This is a hint that the
    /// implementation may ignore. The default implementation does nothing.
    /// </summary>
    /// <param name="instances">
    /// Number of concurrent invocations for which a warm instance should stay available.
    /// </param>
    /// <param name="ct">Cancels the operation.</param>
    ValueTask TrimAsync(int instances, CancellationToken ct) => ValueTask.CompletedTask;

    /// <summary>
    /// Runs an invocation and returns its result. Must not throw, whatever the function does. A
    /// trap, an endless loop, infinite recursion, an exception or a timeout must end only this
    /// invocation. The method must return soon after the deadline has passed or the token was
    /// cancelled.
    /// </summary>
    /// <param name="call">Invocation to run.</param>
    /// <param name="host">
    /// Gives the function access to the platform. Valid until this method returns.
    /// </param>
    /// <param name="ct">
    /// Cancelled when the caller cancels the invocation or the node stops. A node also cancels the
    /// token at the deadline, unless the app has <see cref="AppTraits.EnforcesDeadlines"/>.
    /// </param>
    ValueTask<InvocationResult> InvokeAsync(
        Invocation call,
        IInvocationHost host,
        CancellationToken ct
    );

    /// <summary>
    /// Waits until all running invocations have ended. No new invocations are started during the
    /// wait.
    /// </summary>
    /// <param name="ct">Cancels the wait.</param>
    ValueTask DrainAsync(CancellationToken ct);
}
