using System.Collections.Immutable;
using Waverless.Runtime.Managed;

namespace Waverless.Functions;

/// <summary>Allows the function to delete keys.</summary>
/// <param name="patterns">
/// Patterns of the keys, for example <c>orders_{}</c>. Use <c>@app/pattern</c> for keys that
/// another app shares.
/// </param>
[AttributeUsage(AttributeTargets.Method, AllowMultiple = true, Inherited = false)]
public sealed class DeletesAttribute(params string[] patterns) : Attribute, IFunctionSetting
{
    /// <summary>Patterns of the keys.</summary>
    public ImmutableArray<string> Patterns { get; } = [.. patterns];

    void IFunctionSetting.ApplyTo(SettingTarget target)
    {
        foreach (var pattern in Patterns)
        {
            target.Function.Deletes(pattern);
        }
    }
}
