using System.Collections.Immutable;
using Waverless.Runtime.Managed;

namespace Waverless.Permissions;

/// <summary>Allows the function to call functions of other apps.</summary>
/// <param name="functions">Addresses such as <c>prices/quote</c>. Each name can end in <c>*</c>.</param>
[AttributeUsage(AttributeTargets.Method, AllowMultiple = true, Inherited = false)]
public sealed class CallsAttribute(params string[] functions) : Attribute, IFunctionSetting
{
    /// <summary>Addresses of the called functions.</summary>
    public ImmutableArray<string> Functions { get; } = [.. functions];

    void IFunctionSetting.ApplyTo(SettingTarget target)
    {
        foreach (var function in Functions)
        {
            target.Function.Calls(function);
        }
    }
}
