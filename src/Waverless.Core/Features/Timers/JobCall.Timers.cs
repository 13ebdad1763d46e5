using Waverless.Apps;
using Waverless.Timers;

namespace Waverless.Jobs.Methods;

public sealed partial class JobCall
{
    /// <summary>Returns a timer that enqueues this job. Set it with <see cref="ITimers.SetAsync"/>.</summary>
    /// <param name="name">Name of the timer.</param>
    /// <param name="when">The schedule.</param>
    /// <exception cref="ArgumentException">The name is invalid, or the arguments exceed 16 KiB.</exception>
    public NamedTimer ToTimer(string name, FunctionTimer when) =>
        new(name, Function.Function, when) { Payload = Payload };
}
