using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Waverless.Generators.Workflows;

/// <summary>Recognizes the types and operations that matter in workflow code.</summary>
internal static class Symbols
{
    public static bool IsContext(this ITypeSymbol? type) =>
        type is { Name: "WorkflowContext" }
        && type.FullName() == "Waverless.Workflows.WorkflowContext";

    /// <summary>Returns whether a type stands for a child or a request in workflow code.</summary>
    public static bool IsHandle(this ITypeSymbol? type) =>
        type
            is {
                Name: "WorkflowChildHandle" or "ReceivedWorkflowRequest",
                ContainingAssembly.Name: "Waverless.Core"
            };

    /// <summary>Returns whether Waverless declares a member for the context or for a handle.</summary>
    public static bool IsContextMember(this ISymbol member) =>
        member.ContainingType.IsContext()
        || member.ContainingType.IsHandle()
        || (
            member
                is IMethodSymbol
                {
                    IsExtensionMethod: true,
                    ContainingAssembly.Name: "Waverless.Core"
                } method
            && (method.ReducedFrom ?? method).Parameters[0].Type.IsContext()
        );

    /// <summary>Returns the name of the context's member whose rules apply. Null for other members.</summary>
    public static string? ContextRole(this ISymbol member) =>
        !member.IsContextMember()
            ? null
            : member.Name switch
            {
                "RaceForResult" => "Race",
                "WaitForRequest" => "WaitForEvent",
                "StartChild" => "Call",
                "RaiseEvent" or "Cancel" => "Write",
                var name => name,
            };

    public static bool IsDisposal(this ISymbol function) =>
        function is IMethodSymbol { IsStatic: false, Parameters.IsEmpty: true } method
        && (method.ExplicitInterfaceImplementations.FirstOrDefault() ?? method).Name
            is "Dispose"
                or "DisposeAsync";

    /// <summary>Returns the parameter for the workflow's context. Null if there is none.</summary>
    public static IParameterSymbol? ContextParameter(this ISymbol symbol) =>
        (symbol as IMethodSymbol)?.Parameters.FirstOrDefault(one => one.Type.IsContext());

    /// <summary>Returns whether a type is the workflow context, or has a member that stores it.</summary>
    public static bool HasContext(this ITypeSymbol? type) =>
        type.IsContext()
        || type.IsHandle()
        || type.WithBaseTypes()
            .SelectMany(one => one.GetMembers())
            .Any(member =>
                member switch
                {
                    IFieldSymbol field => field.Type.IsContext(),
                    IPropertySymbol property => property.Type.IsContext(),
                    IMethodSymbol { MethodKind: MethodKind.Constructor } =>
                        member.ContextParameter() is not null,
                    _ => false,
                }
            );

    /// <summary>Returns the namespace and the name of a type, without type arguments.</summary>
    public static string FullName(this ITypeSymbol type) =>
        $"{type.ContainingNamespace?.ToDisplayString()}.{type.Name}";

    /// <summary>Returns whether a type is one of the named types, or derives from one.</summary>
    public static bool Is(this ITypeSymbol? type, params string[] names) =>
        type.WithBaseTypes().Any(one => names.Contains(one.FullName()));

    /// <summary>Returns whether <c>await</c> or <c>await foreach</c> accepts a type.</summary>
    public static bool IsAwaitable(this ITypeSymbol? type) =>
        type.WithBaseTypes()
            .Any(one =>
                !one.GetMembers("GetAwaiter").IsEmpty
                || !one.GetMembers("GetAsyncEnumerator").IsEmpty
            );

    /// <summary>
    /// Returns whether a type is a task, a collection or tuple that contains tasks, or a delegate
    /// that returns a task.
    /// </summary>
    public static bool HasTasks(this ITypeSymbol? type) =>
        type.IsAwaitable()
        || type.IsHandle()
        || type switch
        {
            IArrayTypeSymbol array => array.ElementType.HasTasks(),
            INamedTypeSymbol { DelegateInvokeMethod: { } invoke } =>
                invoke.ReturnType.IsAwaitable(),
            INamedTypeSymbol named => named.TypeArguments.Any(HasTasks),
            _ => false,
        };

    /// <summary>Returns the lambda or local function that an operation declares. Null if none.</summary>
    public static IMethodSymbol? DeclaredFunction(this IOperation operation) =>
        operation switch
        {
            IAnonymousFunctionOperation lambda => lambda.Symbol,
            ILocalFunctionOperation local => local.Symbol,
            _ => null,
        };

    /// <summary>Returns the code of a method. Null if another project contains the method.</summary>
    public static IOperation? CodeIn(this IMethodSymbol method, Compilation compilation) =>
        method.DeclaringSyntaxReferences is [var code, ..]
        && compilation.ContainsSyntaxTree(code.SyntaxTree)
            ? compilation.GetSemanticModel(code.SyntaxTree).GetOperation(code.GetSyntax())
            : null;

    public static IOperation WithoutConversions(this IOperation operation) =>
        operation is IConversionOperation conversion
            ? conversion.Operand.WithoutConversions()
            : operation;

    /// <summary>
    /// Returns the ancestors of an operation in the operation tree, up to the enclosing function.
    /// </summary>
    public static IEnumerable<IOperation> Ancestors(this IOperation operation)
    {
        for (
            var at = operation.Parent;
            at is not null && at.DeclaredFunction() is null;
            at = at.Parent
        )
        {
            yield return at;
        }
    }

    /// <summary>Returns the body of the function that contains an operation.</summary>
    public static IOperation Body(this IOperation operation) =>
        operation.Ancestors().LastOrDefault() ?? operation;

    /// <summary>Returns the body of the member that contains an operation.</summary>
    public static IOperation Root(this IOperation operation) =>
        operation.Parent?.Root() ?? operation;

    /// <summary>Returns whether an expression only receives a value.</summary>
    public static bool IsAssigned(this IOperation operation) =>
        operation.Parent switch
        {
            ISimpleAssignmentOperation assignment => assignment.Target == operation,
            IDeconstructionAssignmentOperation assignment => assignment.Target == operation,
            ITupleOperation tuple => tuple.IsAssigned(),
            IArgumentOperation { Parameter.RefKind: RefKind.Out } => true,
            _ => false,
        };

    /// <summary>Returns whether a symbol is in the namespace <c>System</c>, or below it.</summary>
    public static bool IsOfSystem(this ISymbol symbol) =>
        symbol.ContainingNamespace?.ToDisplayString().Split('.')[0] == "System";

    /// <summary>Returns the call that gets the lambda around an operation. Null if there is none.</summary>
    public static IInvocationOperation? ReceiverOfLambda(this IOperation operation) =>
        (operation.Body().Parent as IAnonymousFunctionOperation)
            ?.Ancestors()
            .OfType<IInvocationOperation>()
            .FirstOrDefault();

    /// <summary>Returns the uses of the variable that a value initializes. Null if there is none.</summary>
    public static IEnumerable<IOperation>? UsesOfVariable(this IOperation value) =>
        value.Ancestors().FirstOrDefault(one => one is not IConversionOperation)
            is IVariableInitializerOperation { Parent: IVariableDeclaratorOperation declared }
            ? value.Body().UsesOf(declared.Symbol)
            : null;

    public static IEnumerable<IOperation> UsesOf(this IOperation code, ILocalSymbol variable) =>
        code.Descendants()
            .OfType<ILocalReferenceOperation>()
            .Where(use => SymbolEqualityComparer.Default.Equals(use.Local, variable));

    /// <summary>Returns whether an operation calls one of the named methods of the context.</summary>
    public static bool CallsContext(this IOperation? operation, params string[] methods) =>
        operation is IInvocationOperation { TargetMethod: var method }
        && method.ContextRole() is { } role
        && methods.Contains(role);

    /// <summary>Returns whether an operation is the argument that declares a compensation.</summary>
    public static bool IsCompensation(this IOperation operation) =>
        operation is IArgumentOperation { Parameter.Name: "undo" }
        && operation.Parent.CallsContext("OnFailure", "Compensable");

    /// <summary>Returns whether an operation calls an asynchronous helper with the context.</summary>
    public static bool PassesContext(this IOperation operation) =>
        operation is IInvocationOperation call
        && call.TargetMethod.ContextParameter() is not null
        && !call.TargetMethod.IsContextMember()
        && call.Type.IsAwaitable();

    /// <summary>
    /// Returns the operations of a body in source order. Omits the bodies of nested functions, and the
    /// arguments of <c>nameof</c>.
    /// </summary>
    public static IEnumerable<IOperation> OwnOperations(this IOperation body)
    {
        var pending = new Stack<IOperation>([body]);
        while (pending.Count > 0)
        {
            var operation = pending.Pop();
            yield return operation;
            if (operation is not INameOfOperation && operation.DeclaredFunction() is null)
            {
                foreach (var child in operation.ChildOperations.Reverse())
                {
                    pending.Push(child);
                }
            }
        }
    }

    public static IEnumerable<ITypeSymbol> WithBaseTypes(this ITypeSymbol? type)
    {
        for (; type is not null; type = type.BaseType)
        {
            yield return type;
        }
    }
}
