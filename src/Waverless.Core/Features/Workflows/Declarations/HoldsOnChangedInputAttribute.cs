using Waverless.Runtime.Managed;

namespace Waverless.Workflows;

/// <summary>Holds a run from before 2.0.0 if changed code passes other values to recorded work.</summary>
/// <seealso cref="WorkflowFunctionBuilderExtensions.HoldsOnChangedInput"/>
[AttributeUsage(AttributeTargets.Method)]
public sealed class HoldsOnChangedInputAttribute : Attribute, IFunctionSetting
{
    void IFunctionSetting.ApplyTo(SettingTarget target) => target.Function.HoldsOnChangedInput();
}
