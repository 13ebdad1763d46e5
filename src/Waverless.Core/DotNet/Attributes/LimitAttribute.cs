using Waverless.Runtime.Managed;

namespace Waverless.Functions;

/// <summary>Counts each run of a function or step against a limit that the host has declared.</summary>
/// <remarks>
/// Events wait for the limit, and HTTP callers get the status 429. The limits of a method, the interface
/// methods that it implements, its class and their bases all apply. If several of them name the same limit,
/// the nearest one sets the cost. A direct call of the method is not limited.
/// </remarks>
/// <param name="name">Name of the limit, as passed to <c>AddLimit</c>.</param>
[AttributeUsage(AttributeTargets.Method | AttributeTargets.Class, AllowMultiple = true)]
public sealed class LimitAttribute(string name) : Attribute, IInheritedSetting
{
    /// <summary>Name of the limit.</summary>
    public string Name { get; } = name;

    /// <summary>Units of the limit's rates and slots that one run takes.</summary>
    /// <value>1 to the limit's lowest rate or concurrency. Default: 1.</value>
    public int Cost { get; set; } = 1;

    void IFunctionSetting.ApplyTo(SettingTarget target)
    {
        if (!target.Nearer.Manifest.LimitedBy.Any(use => use.Name == Name))
        {
            target.Function.Limit(Name, Cost);
        }
    }
}
