using System.Diagnostics.CodeAnalysis;

namespace Waverless.Concurrency;

/// <summary>
/// Blocks the thread of a synchronous guest until an asynchronous operation has completed. While the
/// thread waits, it releases its processor permit, so that another guest can run.
/// </summary>
[SuppressMessage(
    "Usage",
    "VSTHRD002:Avoid problematic synchronous waits",
    Justification = "A synchronous guest cannot be suspended; this is where its thread waits."
)]
internal sealed class ThreadWaiter(IGuestThreads threads)
{
    /// <summary>
    /// The pool of guest threads if the current thread belongs to it. Otherwise null.
    /// </summary>
    public IGuestThreads? CurrentPool => threads.IsGuestThread ? threads : null;

    /// <summary>Runs a step of a short guest on this thread if that holds up no other work.</summary>
    public bool TryRunInline(IThreadWork step)
    {
        if (!threads.TryEnterInline())
        {
            return false;
        }

        try
        {
            step.Run();
            return true;
        }
        finally
        {
            threads.ExitInline();
        }
    }

    public bool TryQueue(IThreadWork step) => threads.TryQueue(step);

    public T Wait<T>(ValueTask<T> call)
    {
        if (call.IsCompleted)
        {
            return call.GetAwaiter().GetResult();
        }

        var permit = threads.IsGuestThread;
        if (permit)
        {
            threads.BeginWait();
        }

        try
        {
            return call.AsTask().GetAwaiter().GetResult();
        }
        finally
        {
            if (permit)
            {
                threads.EndWait();
            }
        }
    }

    /// <summary>
    /// Lets other guests run if the current guest uses the processor for a long time.
    /// </summary>
    public void Yield()
    {
        if (threads.IsGuestThread)
        {
            threads.Yield();
        }
    }

    public void Wait(ValueTask call)
    {
        if (call.IsCompleted)
        {
            call.GetAwaiter().GetResult();
            return;
        }

        Wait(Finish(call));

        static async ValueTask<bool> Finish(ValueTask call)
        {
            await call;
            return true;
        }
    }
}
