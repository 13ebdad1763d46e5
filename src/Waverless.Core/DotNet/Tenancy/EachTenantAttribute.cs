using Waverless.Apps;
using Waverless.Runtime.Managed;

namespace Waverless.Tenancy;

/// <summary>Fires the timer of a function once for each tenant.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class EachTenantAttribute : Attribute, IFunctionSetting
{
    void IFunctionSetting.ApplyTo(SettingTarget target) =>
        FunctionTenantExtensions.Apply(target, TenantMode.Each);
}
