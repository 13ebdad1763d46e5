using System.Diagnostics.CodeAnalysis;

namespace Waverless.Apps;

/// <summary>
/// The address of a function, written as <c>app/function</c>. Addresses are case-sensitive.
/// </summary>
/// <param name="App">Name of the app. <see cref="NameRules"/> defines the allowed names.</param>
/// <param name="Function">Name of the function within the app.</param>
public readonly record struct FunctionAddress(string App, string Function)
{
    /// <summary>Parses an address in the form <c>app/function</c>.</summary>
    /// <param name="text">Text to parse. Null is not a valid address.</param>
    /// <param name="address">The parsed address if the method returns true.</param>
    /// <returns>False if the text is not two valid names separated by a slash.</returns>
    public static bool TryParse([NotNullWhen(true)] string? text, out FunctionAddress address)
    {
        address = default;
        var slash = text?.IndexOf('/', StringComparison.Ordinal) ?? -1;
        if (slash < 0)
        {
            return false;
        }

        var (app, function) = (text![..slash], text[(slash + 1)..]);
        if (NameRules.RefuseApp(app) is not null || NameRules.RefuseFunction(function) is not null)
        {
            return false;
        }

        address = new FunctionAddress(app, function);
        return true;
    }

    /// <summary>Parses an address in the form <c>app/function</c>.</summary>
    /// <exception cref="FormatException">The text is not a valid address.</exception>
    public static FunctionAddress Parse(string text) =>
        TryParse(text, out var address)
            ? address
            : throw new FormatException(
                $"'{text}' is not a valid function address; expected 'app/function', "
                    + $"where each name has {NameRules.Expected}."
            );

    /// <inheritdoc/>
    public override string ToString() => $"{App}/{Function}";
}
