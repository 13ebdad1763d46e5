using Waverless.Runtime.Managed;

namespace Waverless.Functions;

/// <summary>Allows other functions to call the function.</summary>
[AttributeUsage(AttributeTargets.Method, Inherited = false)]
public sealed class RpcTriggerAttribute : Attribute, IFunctionMark
{
    void IFunctionSetting.ApplyTo(SettingTarget target) => target.Function.Rpc();
}
