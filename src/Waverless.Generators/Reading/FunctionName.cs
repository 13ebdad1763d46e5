using System.Text;
using Microsoft.CodeAnalysis;

namespace Waverless.Generators.Reading;

/// <summary>Determines the name of a function from its method.</summary>
internal static class FunctionName
{
    /// <summary>
    /// Returns the name in <c>[Function]</c>, or a name derived from the method's name.
    /// </summary>
    public static string Of(IMethodSymbol method) =>
        method.Find(Names.Function) is { ConstructorArguments: [{ Value: string name }] }
            ? name
            : Of(method.Name);

    /// <summary>
    /// Converts a method name to a function name. For example, <c>PlaceOrderAsync</c> becomes
    /// <c>place_order</c>.
    /// </summary>
    public static string Of(string method)
    {
        const string Suffix = "Async";
        var name =
            method.Length > Suffix.Length && method.EndsWith(Suffix, StringComparison.Ordinal)
                ? method.Substring(0, method.Length - Suffix.Length)
                : method;
        var words = new StringBuilder();
        for (var i = 0; i < name.Length; i++)
        {
            if (BeginsWord(name, i))
            {
                words.Append('_');
            }

            words.Append(char.ToLowerInvariant(name[i]));
        }

        return words.ToString();
    }

    // A word begins with a capital that follows a lower-case letter or a digit. In a sequence of
    // capitals, the last capital begins a word if a lower-case letter follows it.
    private static bool BeginsWord(string name, int at) =>
        at > 0
        && char.IsUpper(name[at])
        && name[at - 1] != '_'
        && (!char.IsUpper(name[at - 1]) || (at + 1 < name.Length && char.IsLower(name[at + 1])));
}
