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

    public bool Exist() => GeneratedMethods().Any() || Handlers().Any();

    /// <summary>Returns the functions that the project's code does not add, by class.</summary>
    public ILookup<FunctionSet, FunctionMethod> FindOmitted()
    {
        var called = new HashSet<string>(GeneratedMethods());
        var handlers = new HashSet<string>(Handlers());
        var omitted =
            from set in sets
            where !called.Contains(AddAllWriter.Method) && !called.Contains($"Add{set.Name}")
            from function in set.Functions
            where !handlers.Contains($"{set.Type}.{function.Method}")
            select (Set: set, Function: function);
        return omitted.ToLookup(one => one.Set, one => one.Function);
    }

    /// <summary>Returns the names of the generated methods that the project uses.</summary>
    private IEnumerable<string> GeneratedMethods() =>
        project.Files.SelectMany(file =>
            file.UsesOf(_methods.Contains, ct)
                .Where(IsGeneratedMethod)
                .Select(name => name.Identifier.ValueText)
                .Concat(ExcludedCalls(file))
        );

    /// <summary>Returns false for a method of the same name, such as <c>services.AddShop()</c>.</summary>
    private bool IsGeneratedMethod(SimpleNameSyntax name)
    {
        var model = project.Compilation.GetSemanticModel(name.SyntaxTree);
        if (name.Parent is MemberAccessExpressionSyntax access && access.Name == name)
        {
            var receiver = model.GetTypeInfo(access.Expression, ct).Type;
            return receiver is null or IErrorTypeSymbol or ITypeParameterSymbol
                || Names.IsOrImplements(receiver, SetWriter.Builder)
                || IsGeneratedCall(access.Expression);
        }

        return model.GetSymbolInfo(name, ct).Symbol is null;
    }

    // The compiler gives such a call the return type of any other method with the same name.
    private bool IsGeneratedCall(ExpressionSyntax expression) =>
        expression is InvocationExpressionSyntax call
        && call.Expression.GetLastToken().Parent is SimpleNameSyntax name
        && _methods.Contains(name.Identifier.ValueText)
        && IsGeneratedMethod(name);

    /// <summary>Returns the full names of the functions' methods that are the handler of a call.</summary>
    private IEnumerable<string> Handlers() =>
        from file in project.Files
        from name in file.UsesOf(static text => text is "AddFunction" or "AddWorkflow", ct)
        let model = project.Compilation.GetSemanticModel(name.SyntaxTree)
        from argument in CallOf(name)?.ArgumentList.Arguments ?? default
        where argument.Expression is SimpleNameSyntax or MemberAccessExpressionSyntax
        from method in model.GetMemberGroup(argument.Expression, ct).OfType<IMethodSymbol>()
        let type = Names.Of(method.ContainingType)
        where
            sets.Any(set => set.Type == type && set.Functions.Any(one => one.Method == method.Name))
        select $"{type}.{method.Name}";

    // Otherwise, a class that only `#if DEBUG` adds would be added by the release build.
    private IEnumerable<string> ExcludedCalls(SourceFile file) =>
        file
            .Tree.GetRoot(ct)
            .DescendantTrivia(node => node.ContainsDirectives)
            .Where(trivia => trivia.IsKind(SyntaxKind.DisabledTextTrivia))
            .SelectMany(trivia => SyntaxFactory.ParseTokens(trivia.ToString()))
            .Select(token => token.Text)
            .Where(_methods.Contains);
}
