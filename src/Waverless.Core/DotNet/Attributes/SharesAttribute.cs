using Waverless.Apps;
using Waverless.Runtime.Managed;

namespace Waverless.Functions;

/// <summary>Shares keys of the app in <see cref="FunctionsAttribute"/> with another app.</summary>
/// <param name="pattern">Pattern of the shared keys, such as <c>item_{}</c>.</param>
/// <param name="with">App that gets access.</param>
/// <param name="operations">Operations that the other app may perform.</param>
[AttributeUsage(AttributeTargets.Class, AllowMultiple = true, Inherited = false)]
public sealed class SharesAttribute(string pattern, string with, KeyOperations operations)
    : Attribute,
        IFunctionSetting
{
    /// <summary>Pattern of the shared keys.</summary>
    public string Pattern { get; } = pattern;

    /// <summary>App that gets access.</summary>
    public string With { get; } = with;

    /// <summary>Operations that the other app may perform.</summary>
    public KeyOperations Operations { get; } = operations;

    void IFunctionSetting.ApplyTo(SettingTarget target) =>
        throw target.Invalid(
            "Its class has or inherits [Shares], which applies only beside [Functions]. Call Share instead."
        );
}
