using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;

namespace Waverless.Generators;

/// <summary>Finds the behaviors that the host of a project selects.</summary>
internal static class HostDefaults
{
    /// <summary>Returns whether the host sets an option or a level from 1.2 on. Null if unknown.</summary>
    /// <remarks>The package's build sets the property from appsettings.json.</remarks>
    public static bool? Find(Compilation compilation, AnalyzerOptions options, string option)
    {
        if (HostLevel.Declared(options) is { } level && level >= HostLevel.V12)
        {
            return true;
        }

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
                case "UseDefaults"
                or "Waverless:Defaults"
                or "Defaults" when ValueAfter(token) is "1.0" or "1.1":
                    break;
                case "UseDefaults" or "Waverless:Defaults":
                case "Defaults"
                    when token.GetNextToken() is { Text: "=" } sign
                        && sign.GetNextToken().ValueText is "1.2" or "1.3":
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

    /// <summary>Returns the text of the argument or assigned value that follows a name.</summary>
    private static string ValueAfter(SyntaxToken name)
    {
        var next = name.GetNextToken();
        while (next.Text is "(" or "]" or "=" or "," or ":" or "version")
        {
            next = next.GetNextToken();
        }

        return next.ValueText;
    }
}
