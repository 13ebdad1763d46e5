using System.Runtime.ExceptionServices;

namespace Waverless.Workflows;

/// <summary>Observes which methods receive an exception, and what has resumed them.</summary>
internal sealed class ObservingScheduler : TurnScheduler
{
    // Marks the methods that have received the cancellation of a scheduler's workflow.
    private static readonly AsyncLocal<TurnScheduler> CancelledBy = new();

    private bool _isCancelling;
    private bool _isResult;

    /// <summary>
    /// Whether the running continuation belongs to <see cref="RunCancellation"/>, and no exception has been
    /// thrown in it. Such code is not cleaning up: a semaphore or <c>Task.WhenAny</c> has resumed it.
    /// </summary>
    public bool HasMissedCancellation
    {
        get => field && CancelledBy.Value != this;
        private set;
    }

    /// <summary>Whether another continuation has resumed the running one, as a semaphore does.</summary>
    public bool IsIndirect { get; private set; }

    /// <summary>Null unless the run is a trial.</summary>
    public CaughtExceptions? Caught { get; set; }

    /// <summary>Called after each continuation, when no method of the workflow is running.</summary>
    public Action? Suspended { get; set; }

    /// <summary>Runs the code that cancels the pending steps, and the continuations of that code.</summary>
    /// <param name="cancel">The code.</param>
    /// <param name="isResult">Whether the code ends a step instead, whose awaiters miss nothing.</param>
    public void RunCancellation(Action cancel, bool isResult = false)
    {
        void OnThrown(object? sender, FirstChanceExceptionEventArgs thrown)
        {
            (IsCurrent ? Caught : null)?.OnThrown(thrown.Exception);
            if (
                IsCurrent
                && thrown.Exception
                    is OperationCanceledException
                        or StepFailedException
                        or AggregateException
            )
            {
                CancelledBy.Value = this;
                HasMissedCancellation = false;
            }
        }

        // A task does not show whether its exception was awaited.
        AppDomain.CurrentDomain.FirstChanceException += OnThrown;
        (_isCancelling, _isResult) = (true, isResult);
        try
        {
            Run(cancel);
        }
        finally
        {
            _isCancelling = HasMissedCancellation = false;
            AppDomain.CurrentDomain.FirstChanceException -= OnThrown;
        }
    }

    protected override void OnResuming(bool isFirst, bool isIndirect)
    {
        IsIndirect = isIndirect;
        if (!isFirst)
        {
            HasMissedCancellation = _isCancelling && (isIndirect || !_isResult);
        }
    }

    protected override void OnSuspended() => Suspended?.Invoke();
}
