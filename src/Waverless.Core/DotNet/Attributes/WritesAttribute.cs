using System.Collections.Immutable;
using Waverless.Entities;
using Waverless.Runtime.Managed;

namespace Waverless.Functions;

/// <summary>Allows the function to write and lock keys.</summary>
/// <param name="patterns">
/// Patterns of the keys, for example <c>orders_{}</c>. Use <c>@app/pattern</c> for keys that
/// another app shares.
/// </param>
[AttributeUsage(AttributeTargets.Method, AllowMultiple = true, Inherited = false)]
public sealed class WritesAttribute(params string[] patterns) : Attribute, IFunctionSetting
{
    /// <summary>Patterns of the keys.</summary>
    public ImmutableArray<string> Patterns { get; } = [.. patterns];

    void IFunctionSetting.ApplyTo(SettingTarget target)
    {
        foreach (var pattern in Patterns)
        {
            target.Function.Writes(pattern);
        }
    }
}

/// <summary>Allows the function to read, query, write and delete entities.</summary>
/// <typeparam name="T">Type of the entities.</typeparam>
[AttributeUsage(AttributeTargets.Method, AllowMultiple = true, Inherited = false)]
public sealed class WritesAttribute<T> : Attribute, IFunctionSetting
    where T : class, IEntity<T>
{
    void IFunctionSetting.ApplyTo(SettingTarget target) => target.Function.Writes<T>();
}
