using System.Collections.Immutable;
using Waverless.Runtime.Managed;

namespace Waverless.Functions;

/// <summary>Allows the function to send messages to other functions.</summary>
/// <param name="functions">
/// Addresses of the receivers, or just their names if they belong to the same app.
/// </param>
[AttributeUsage(AttributeTargets.Method, AllowMultiple = true, Inherited = false)]
public sealed class SendsAttribute(params string[] functions) : Attribute, IFunctionSetting
{
    /// <summary>Addresses or names of the receivers.</summary>
    public ImmutableArray<string> Functions { get; } = [.. functions];

    void IFunctionSetting.ApplyTo(SettingTarget target)
    {
        foreach (var receiver in Functions)
        {
            target.Function.Sends(receiver);
        }
    }
}
