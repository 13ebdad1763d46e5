using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Waverless.Generators.Imports;
using Waverless.Generators.Models;
using Waverless.Generators.Writing;

namespace Waverless.Generators.Reading;

/// <summary>Finds code that adds the generated functions of its project, or some of them.</summary>
internal sealed class ExplicitRegistrations(
    Project project,
    IReadOnlyList<FunctionSet> sets,
    CancellationToken ct
)
{
    private readonly HashSet<string> _methods =
    [
        AddAllWriter.Method,
        .. sets.Select(set => $"Add{set.Name}"),
    ];

    /// <summary>Returns the call of a method's name. Null if the name is not called.</summary>
    public static InvocationExpressionSyntax? CallOf(SimpleNameSyntax name) =>
        name.Parent is MemberAccessExpressionSyntax or MemberBindingExpressionSyntax
            ? name.Parent.Parent as InvocationExpressionSyntax
            : name.Parent as InvocationExpressionSyntax;

    public bool Exist() =>
        project.Files.Any(file =>
            file.UsesOf(_methods.Contains, ct).Any(IsGeneratedMethod)
            || file.UsesOf(static text => text is "AddFunction" or "AddWorkflow", ct)
                .Any(AddsMethodOfClass)
            || HasExcludedCall(file)
        );

    /// <summary>Returns false for a method of the same name, such as <c>services.AddShop()</c>.</summary>
    private bool IsGeneratedMethod(SimpleNameSyntax name)
    {
        var model = project.Compilation.GetSemanticModel(name.SyntaxTree);
        if (name.Parent is MemberAccessExpressionSyntax access && access.Name == name)
        {
            var receiver = model.GetTypeInfo(access.Expression, ct).Type;
            return receiver is null or IErrorTypeSymbol or ITypeParameterSymbol
                || Names.IsOrImplements(receiver, SetWriter.Builder);
        }

        return model.GetSymbolInfo(name, ct).Symbol is null;
    }

    /// <summary>Returns whether the handler of a call is a method of a class with functions.</summary>
    private bool AddsMethodOfClass(SimpleNameSyntax name)
    {
        var model = project.Compilation.GetSemanticModel(name.SyntaxTree);
        var handlers =
            from argument in CallOf(name)?.ArgumentList.Arguments ?? default
            where argument.Expression is SimpleNameSyntax or MemberAccessExpressionSyntax
            from method in model.GetMemberGroup(argument.Expression, ct).OfType<IMethodSymbol>()
            select method;
        return handlers.Any(method =>
            sets.Any(set =>
                set.Type == Names.Of(method.ContainingType)
                && set.Functions.Any(function => function.Method == method.Name)
            )
        );
    }

    // Otherwise, a class that only `#if DEBUG` adds would be added by the release build.
    private bool HasExcludedCall(SourceFile file)
    {
        var root = file.Tree.GetRoot(ct);
        return root.ContainsDirectives
            && root.DescendantTrivia(node => node.ContainsDirectives)
                .Where(trivia => trivia.IsKind(SyntaxKind.DisabledTextTrivia))
                .SelectMany(trivia => SyntaxFactory.ParseTokens(trivia.ToString()))
                .Any(token => _methods.Contains(token.Text));
    }
}
