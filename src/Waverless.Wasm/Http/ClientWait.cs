using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Http;

/// <summary>Blocks a guest while it waits for its HTTP client. The caller examines the task.</summary>
internal static class ClientWait
{
    /// <summary>Waits for a task. Throws at the deadline and when the invocation is cancelled.</summary>
    internal static void For(GuestContext guest, Task task)
    {
        var time = guest.App.Time;
        while (!task.IsCompleted)
        {
            guest.ThrowIfInterrupted();
            var left = guest.Call.Deadline.Remaining(time) + TimeSpan.FromMilliseconds(1);
            Settle(guest, task.WaitAsync(left, time, guest.Cancellation));
        }
    }

    /// <summary>Waits for a short time. Returns whether the task has completed.</summary>
    internal static bool Briefly(GuestContext guest, Task task, TimeSpan timeout)
    {
        // The network runs in real time, also in a host with a test clock.
        Settle(guest, task.WaitAsync(timeout, TimeProvider.System));
        return task.IsCompleted;
    }

    /// <summary>Waits for a task that has been cancelled or that observes the deadline itself.</summary>
    internal static void Settle(GuestContext guest, Task task)
    {
        if (!task.IsCompletedSuccessfully)
        {
            guest.Host.Wait(EndOfAsync(task));
        }
    }

    private static async ValueTask<bool> EndOfAsync(Task task)
    {
        await task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return true;
    }
}
