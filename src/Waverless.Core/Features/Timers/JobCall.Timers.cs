using Waverless.Apps;
using Waverless.Timers;

namespace Waverless.Jobs.Methods;

public sealed partial class JobCall
{
    /// <summary>Returns a timer that enqueues this job. Set it with <see cref="ITimers.SetAsync"/>.</summary>
    /// <param name="name">Name of the timer.</param>
    /// <param name="when">The schedule.</param>
    /// <exception cref="ArgumentException">The name is invalid, or the arguments exceed 16 KiB.</exception>
    /// <exception cref="NotSupportedException">The call has a stream.</exception>
    public NamedTimer ToTimer(string name, FunctionTimer when) =>
        _stream is null
            ? new(name, Function.Function, when) { Payload = Payload }
            : throw new NotSupportedException(
                $"A timer cannot store the stream of '{Function}'. Write a blob, and pass its key."
            );
}
