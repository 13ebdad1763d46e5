using Waverless.Runtime.Managed;

namespace Waverless.Functions;

/// <summary>
/// Processes several events in one transaction. The function is called for each event, or once if its
/// only input is a parameter of type <c>IReadOnlyList&lt;FunctionEvent&gt;</c>.
/// </summary>
/// <param name="events">Maximum number of events per invocation, from 1 to 1,000.</param>
/// <param name="withinMs">
/// Maximum time in milliseconds that the first event waits for more events, from 0 to 60,000.
/// </param>
[AttributeUsage(AttributeTargets.Method, Inherited = false)]
public sealed class BatchAttribute(int events, long withinMs) : Attribute, IFunctionSetting
{
    /// <summary>Maximum number of events per invocation.</summary>
    public int Events { get; } = events;

    /// <summary>
    /// Maximum time in milliseconds that the first event waits for more events.
    /// </summary>
    public long WithinMs { get; } = withinMs;

    void IFunctionSetting.ApplyTo(SettingTarget target) =>
        target
            .IfUnset(nameof(FunctionBuilder.Batch))
            ?.Batch(Events, TimeSpan.FromMilliseconds(WithinMs));
}
