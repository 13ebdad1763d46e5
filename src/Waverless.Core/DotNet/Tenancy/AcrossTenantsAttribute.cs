using Waverless.Apps;
using Waverless.Runtime.Managed;

namespace Waverless.Tenancy;

/// <summary>Runs a function without a tenant. It can write shared keys, and select any tenant.</summary>
/// <remarks>Callers need no tenant, so protect an HTTP trigger with a policy.</remarks>
[AttributeUsage(AttributeTargets.Method | AttributeTargets.Class)]
public sealed class AcrossTenantsAttribute : Attribute, IInheritedSetting
{
    void IFunctionSetting.ApplyTo(SettingTarget target) =>
        FunctionTenantExtensions.Apply(target, TenantMode.Across);
}
