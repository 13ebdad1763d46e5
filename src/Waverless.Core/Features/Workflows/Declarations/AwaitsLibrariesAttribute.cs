using Waverless.Runtime.Managed;

namespace Waverless.Workflows;

/// <summary>Lets libraries that use <c>ConfigureAwait(false)</c> await the steps of a workflow.</summary>
/// <seealso cref="WorkflowFunctionBuilderExtensions.AwaitsLibraries"/>
[AttributeUsage(AttributeTargets.Method)]
public sealed class AwaitsLibrariesAttribute : Attribute, IFunctionSetting
{
    void IFunctionSetting.ApplyTo(SettingTarget target) => target.Function.AwaitsLibraries();
}
