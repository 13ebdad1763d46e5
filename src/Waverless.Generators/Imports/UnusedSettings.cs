using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Waverless.Generators.Reading;

namespace Waverless.Generators.Imports;

/// <summary>Finds imported attributes, such as <c>[Retry]</c>, on methods that no host can run.</summary>
/// <remarks>
/// Such an attribute is that of another library, whose <c>using</c> directive is missing. Methods are
/// compared by name, which includes all overrides and implementations.
/// </remarks>
internal static class UnusedSettings
{
    public static IEnumerable<Diagnostic> Find(Project project, bool isTest, CancellationToken ct)
    {
        if (project.Imports is null)
        {
            return [];
        }

        var declarations = project
            .Files.SelectMany(file => file.Attributes)
            .Select(syntax => syntax.Parent!.Parent)
            .OfType<MethodDeclarationSyntax>()
            .Distinct();
        var methods = (
            from syntax in declarations
            let symbol = project
                .Compilation.GetSemanticModel(syntax.SyntaxTree)
                .GetDeclaredSymbol(syntax, ct)
            where symbol is not null
            select (Name: syntax.Identifier.ValueText, Symbol: symbol)
        ).ToList();
        var functions = new HashSet<string>(
            methods.Where(one => IsFunction(one.Symbol)).Select(one => one.Name)
        );

        // WVL006 covers the classes with [Functions], and WVL082 the implementations of jobs.
        return from method in methods
            where !functions.Contains(method.Name)
            from setting in SettingsReader.SettingsOf(method.Symbol)
            where method.Symbol.ContainingType.Find(Names.Functions) is null
            let contracts = SettingsReader
                .SourcesOf(method.Symbol)
                .OfType<IMethodSymbol>()
                .Concat(method.Symbol.ExplicitInterfaceImplementations)
            where !contracts.Any(one => IsFunction(one) || IsSharedWithOthers(one))
            where project.IsImported(setting, ct) && !IsUsed(method.Name, setting)
            select Diagnostic.Create(
                Rules.UnusedSetting,
                Names.LocationOf(setting, method.Symbol),
                SettingsReader.NameOf(setting),
                method.Name
            );

        bool IsSharedWithOthers(IMethodSymbol method) =>
            !SymbolEqualityComparer.Default.Equals(
                method.ContainingAssembly,
                project.Compilation.Assembly
            ) || (!isTest && project.Exports(method));

        // A method group can become a function or step. WVL037 covers the calls of a limited method.
        bool IsUsed(string method, AttributeData setting) =>
            project
                .Files.SelectMany(file => file.UsesOf(text => text == method, ct))
                .Any(name => setting.Is(Names.Limit) || !IsCalled(name));
    }

    private static bool IsFunction(IMethodSymbol method) =>
        Names.TriggerAttributes.Append(Names.Job).Any(name => method.Find(name) is not null);

    private static bool IsCalled(SimpleNameSyntax name) =>
        ExplicitRegistrations.CallOf(name) is not null;
}
