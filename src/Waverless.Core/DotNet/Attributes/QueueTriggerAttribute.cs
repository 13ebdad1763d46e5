using Waverless.Runtime.Managed;

namespace Waverless.Functions;

/// <summary>
/// Starts the function for each message sent to its address. The payload is the message.
/// </summary>
[AttributeUsage(AttributeTargets.Method, Inherited = false)]
public sealed class QueueTriggerAttribute : Attribute, IFunctionMark
{
    void IFunctionSetting.ApplyTo(SettingTarget target) => target.Function.OnMessage();
}
