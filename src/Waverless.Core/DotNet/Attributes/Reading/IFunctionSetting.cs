namespace Waverless.Runtime.Managed;

/// <summary>An attribute that applies itself to a function, however the function was registered.</summary>
internal interface IFunctionSetting
{
    /// <exception cref="ArgumentException">The attribute is not valid for this function.</exception>
    void ApplyTo(SettingTarget target);
}

/// <summary>An attribute that makes its method a function.</summary>
internal interface IFunctionMark : IFunctionSetting;

/// <summary>An attribute that one function also passes to another function that overrides it.</summary>
internal interface IInheritedSetting : IFunctionSetting;

/// <summary>An inherited attribute that names a type which generated code cannot access.</summary>
internal sealed record InaccessibleSetting(string Name) : IFunctionSetting
{
    public void ApplyTo(SettingTarget target) =>
        throw target.Invalid(
            $"It inherits [{Name}], which names a type that generated code cannot access. Make that type "
                + "public, or add the method with AddFunction."
        );
}

/// <summary>The function to which the attributes of one method or class apply.</summary>
/// <param name="Function">Receives the settings.</param>
/// <param name="Nearer">The settings of the builder and of nearer members, which take precedence.</param>
/// <param name="IsOfClass">Whether the attributes are on a class.</param>
internal sealed record SettingTarget(
    FunctionBuilder Function,
    FunctionDeclaration Nearer,
    bool IsOfClass
)
{
    /// <summary>Returns the builder, or null if its method with this name has been called before.</summary>
    public FunctionBuilder? IfUnset(string setting) =>
        Nearer.Settings.Contains(setting) ? null : Function;

    /// <summary>Sets a value, unless the value is null or a nearer one exists.</summary>
    public void Set<T>(string setting, T? value, Func<T, FunctionBuilder> set)
        where T : struct
    {
        if (value is { } given && IfUnset(setting) is not null)
        {
            set(given);
        }
    }

    public ArgumentException Invalid(string reason) =>
        new ManifestEditor(Nearer.Address, Nearer.Manifest).Invalid(reason);
}
