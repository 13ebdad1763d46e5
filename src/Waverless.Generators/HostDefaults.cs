using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;

namespace Waverless.Generators;

/// <summary>Finds the behaviors that the host of a project selects.</summary>
internal static class HostDefaults
{
    /// <summary>Returns whether the host sets an option or the defaults of 1.2. Null if unknown.</summary>
    /// <remarks>The package's build sets the property from appsettings.json.</remarks>
    public static bool? Find(Compilation compilation, AnalyzerOptions options, string option)
    {
        var properties = options.AnalyzerConfigOptionsProvider.GlobalOptions;
        properties.TryGetValue("build_property.WaverlessHostHasDefaults", out var text);
        if (bool.TryParse(text, out var isSet))
        {
            return isSet;
        }

        var isProgram = compilation.Options.OutputKind != OutputKind.DynamicallyLinkedLibrary;
        var (isHost, isUnknown) = (false, false);
        foreach (
            var token in compilation.SyntaxTrees.SelectMany(tree =>
                tree.GetRoot().DescendantTokens()
            )
        )
        {
            switch (token.ValueText)
            {
                case "UseDefaults" or "Waverless:Defaults":
                case "Defaults"
                    when token.GetNextToken() is { Text: "=" } sign
                        && sign.GetNextToken().ValueText == "1.2":
                case var name
                    when name == option && token.GetNextToken().GetNextToken().Text == "true":
                    return true;
                case "Defaults" when token.GetNextToken().Text == "=":
                    // The value is unknown, and the name can belong to another type.
                    isUnknown = true;
                    break;
                case "AddWaverless":
                case "AddFunction" or "AddGeneratedFunctions" when isProgram:
                    isHost |= !token.SyntaxTree!.FilePath.EndsWith(
                        ".g.cs",
                        StringComparison.Ordinal
                    );
                    break;
            }
        }

        return isHost && !isUnknown ? false : null;
    }
}
