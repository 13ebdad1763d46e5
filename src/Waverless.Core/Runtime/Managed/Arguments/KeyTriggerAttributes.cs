using System.Reflection;
using Waverless.Apps;
using Waverless.Functions;

namespace Waverless.Runtime.Managed;

/// <summary>Reads the set of keys and the debounce from the attributes of a delegate's method.</summary>
internal static class KeyTriggerAttributes
{
    /// <summary>Adds the attributes' values, unless the builder has set others.</summary>
    public static FunctionDeclaration AddTo(FunctionDeclaration declared, Delegate? code)
    {
        // A compiled expression has neither a class nor attributes.
        if (code?.Method is not { DeclaringType: not null } method)
        {
            return declared;
        }

        if (
            declared.Manifest.AllKeys is null
            && method.GetCustomAttribute<AllKeysTriggerAttribute>() is { } set
        )
        {
            declared = declared.WaitFor([.. set.Patterns], set.NamedCount, set.CountKey);
        }

        if (
            declared.Manifest.Debounce is null
            && method.GetCustomAttribute<DebounceAttribute>() is { } times
        )
        {
            var debounce = new FunctionDebounce(
                TimeSpan.FromMilliseconds(times.QuietMs),
                TimeSpan.FromMilliseconds(times.DelayMaxMs)
            );
            declared = declared with { Manifest = declared.Manifest with { Debounce = debounce } };
        }

        return declared;
    }
}
