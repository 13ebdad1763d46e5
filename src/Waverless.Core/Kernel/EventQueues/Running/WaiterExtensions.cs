using Waverless.Concurrency;

namespace Waverless.Events;

/// <summary>
/// Lets the same code wait for a task either synchronously or asynchronously. With a
/// <see cref="ThreadWaiter"/>, <c>On</c> blocks, so that the caller stays on its thread. With a null
/// waiter, <c>On</c> returns the task for the caller to await.
/// </summary>
internal static class WaiterExtensions
{
    extension(ThreadWaiter? waiter)
    {
        public ValueTask On(ValueTask call)
        {
            if (waiter is null || call.IsCompletedSuccessfully)
            {
                return call;
            }

            waiter.Wait(call);
            return default;
        }

        public ValueTask<T> On<T>(ValueTask<T> call) =>
            waiter is null || call.IsCompletedSuccessfully
                ? call
                : new ValueTask<T>(waiter.Wait(call));
    }
}
