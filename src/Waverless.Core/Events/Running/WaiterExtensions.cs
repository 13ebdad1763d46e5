using Waverless.Concurrency;

namespace Waverless.Events;

/// <summary>
/// Provides the extension method <c>On</c>, which lets the same code run on guest threads and on the
/// scheduler. With a <see cref="ThreadWaiter"/>, the method blocks until a task has completed, so
/// that the caller continues on the same guest thread. If the waiter is null, the method returns the
/// task for the caller to await.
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
