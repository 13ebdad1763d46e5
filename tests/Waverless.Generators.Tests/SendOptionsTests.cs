using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Waverless.Generators;

/// <summary>Options without a type name select the method that takes options at their position.</summary>
public sealed class SendOptionsTests
{
    private const string Client = """
        [Functions("shop", Json = typeof(ShopJson))]
        public static class Shop
        {
            [QueueTrigger]
            public static void Ship(Order order) { }

            [QueueTrigger]
            public static void Clean() { }

            [Workflow]
            public static Task SellAsync(Waverless.Workflows.WorkflowContext flow, Order order) =>
                Task.CompletedTask;
        }

        [FunctionClient(typeof(Shop))]
        public sealed partial class ShopClient;
        """;

    [Fact]
    public void A_client_keeps_its_own_method_with_the_name_OutsideTransaction()
    {
        var compiled = Compiled.Of(
            """
            [Functions("a")] public static class A { [Function] public static void F() { } }
            [FunctionClient(typeof(A))] public partial class B { public int OutsideTransaction() => 1; }
            """
        );

        Assert.Empty(compiled.Complaints);
    }

    [Theory]
    [InlineData("new() { }")]
    [InlineData("null!")]
    [InlineData("default!")]
    public void Each_method_with_options_accepts_them_without_a_type_name(string options)
    {
        var ct = TestContext.Current.CancellationToken;
        var compilation = Compiled.Of(Client).Output;
        var methods = MethodsIn(compilation.GlobalNamespace).ToList();
        var calls = methods
            .SelectMany(method => CallsOf(method, options).Select(code => (method, code)))
            .ToList();
        var usings = methods
            .Where(one => one.IsExtensionMethod)
            .Select(one => $"using {one.ContainingNamespace};")
            .Distinct();
        var tree = Compiled.Parse(
            $$"""
            {{string.Concat(usings)}}
            static class Calls<T, TIn, TData, TOut>
            {
                static void Make() { {{string.Join('\n', calls.Select(one => one.code))}} }
            }
            """
        );

        var model = compilation.AddSyntaxTrees(tree).GetSemanticModel(tree);

        Assert.Empty(
            model.GetDiagnostics(null, ct).Where(one => one.Severity == DiagnosticSeverity.Error)
        );
        Assert.Equal(
            calls.Select(one => NameOf(one.method)),
            tree.GetRoot(ct)
                .DescendantNodes()
                .OfType<InvocationExpressionSyntax>()
                .Select(call => NameOf((IMethodSymbol)model.GetSymbolInfo(call, ct).Symbol!))
        );
        Assert.True(methods.Count > 35);
    }

    private static string? NameOf(IMethodSymbol method) =>
        (method.ReducedFrom ?? method).OriginalDefinition.GetDocumentationCommentId();

    private static bool IsOptions(IParameterSymbol parameter) =>
        parameter.Type
            is {
                Name: "MessageOptions" or "JobOptions" or "WorkflowOptions",
                ContainingAssembly.Name: "Waverless.Core"
            };

    private static IEnumerable<IMethodSymbol> MethodsIn(INamespaceOrTypeSymbol container) =>
        container
            .GetMembers()
            .Where(one => one.DeclaredAccessibility == Accessibility.Public)
            .Where(one => one.Name is not ("System" or "Microsoft" or nameof(Equals)))
            .SelectMany(member =>
                member switch
                {
                    INamespaceOrTypeSymbol nested => MethodsIn(nested),
                    IMethodSymbol { MethodKind: MethodKind.Ordinary } method
                        when method.Parameters.Any(IsOptions) => [method],
                    _ => [],
                }
            );

    /// <summary>Returns a call with all arguments, and one without the optional ones at the end.</summary>
    private static IEnumerable<string> CallsOf(IMethodSymbol method, string options)
    {
        var receiver =
            method.IsExtensionMethod ? $"default({method.Parameters[0].Type})"
            : method.IsStatic ? $"{method.ContainingType}"
            : $"default({method.ContainingType})";
        var parameters = method.Parameters.Skip(method.IsExtensionMethod ? 1 : 0).ToList();
        var required = parameters.FindLastIndex(one => IsOptions(one) || !one.IsOptional) + 1;
        var arguments = parameters.ConvertAll(one =>
            IsOptions(one)
                ? options
                : $"default({one.Type.WithNullableAnnotation(NullableAnnotation.None)})"
        );
        return new[] { required, parameters.Count }.Select(count =>
            $"_ = {receiver}.{method.Name}({string.Join(", ", arguments.Take(count))});"
        );
    }
}
