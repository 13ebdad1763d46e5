using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Waverless.Generators.Workflows;

/// <summary>Finds the calls that begin work which a cancelled scope refuses, also through helpers.</summary>
internal sealed class NewWork
{
    private readonly HashSet<(SyntaxNode, bool)> _seen = [];
    private bool _hasCleanup;

    /// <summary>Returns whether a call or method group begins work outside of <c>Cleanup</c>.</summary>
    /// <param name="operation">Any operation.</param>
    /// <param name="orDelegates">Whether an asynchronous delegate with unknown code counts as work.</param>
    public static bool Begins(IOperation operation, bool orDelegates) =>
        new NewWork().IsWork(operation, orDelegates);

    /// <summary>Returns whether a call reaches <c>Cleanup</c>, and begins no other work.</summary>
    public static bool BeginsOnlyCleanup(IOperation operation)
    {
        var search = new NewWork();
        return !search.IsWork(operation, orDelegates: true) && search._hasCleanup;
    }

    /// <summary>Returns the call that runs a delegate, as <c>Select</c> does. Null if none.</summary>
    public static IInvocationOperation? RunnerOf(IOperation function) =>
        function.Parent
            is IDelegateCreationOperation
            {
                Parent: IArgumentOperation
                {
                    Parameter.OriginalDefinition.Type.TypeKind: TypeKind.Delegate,
                    Parent: IInvocationOperation { TargetMethod: var method } call
                }
            }
        && !method.IsContextMember()
        && MemberUse.Of(call) is { GetsContext: false }
        && BodyOf(method, call) is null
            ? call
            : null;

    private bool IsWork(IOperation operation, bool orDelegates) =>
        operation switch
        {
            IInvocationOperation { TargetMethod.MethodKind: MethodKind.DelegateInvoke } call =>
                DelegateIsWork(call.Instance, orDelegates),
            IInvocationOperation => MethodIsWork(operation, orDelegates),
            IMethodReferenceOperation => RunnerOf(operation) is not null
                && MethodIsWork(operation, orDelegates),
            _ => false,
        };

    private bool MethodIsWork(IOperation operation, bool orDelegates)
    {
        if (MemberUse.Of(operation) is not { Member: IMethodSymbol method } use)
        {
            return false;
        }

        if (method.IsContextMember())
        {
            _hasCleanup |= method.Name == "Cleanup";
            return use.IsNewWork;
        }

        if (BodyOf(method, operation) is not { } body)
        {
            return use.GetsContext
                && !method.ContainingType.IsAwaitable()
                && method.OriginalDefinition.ReturnType.IsAwaitable();
        }

        // The work in a disposal is reported there.
        if (method.IsDisposal())
        {
            return false;
        }

        var delegates = use
            .Arguments.Where(one => one.Value.Type?.TypeKind == TypeKind.Delegate)
            .ToList();
        return HasWork(
            body,
            delegates.Count == 0
                ? orDelegates
                : delegates.Exists(one => DelegateIsWork(one.Value, orDelegates))
        );
    }

    private bool DelegateIsWork(IOperation? value, bool orDelegates) =>
        (InitializerOf(value) ?? value)?.WithoutConversions() switch
        {
            IDelegateCreationOperation { Target: IAnonymousFunctionOperation lambda } => HasWork(
                lambda.Body,
                orDelegates
            ),
            IDelegateCreationOperation { Target: IMethodReferenceOperation group } => MethodIsWork(
                group,
                orDelegates
            ),
            _ => orDelegates && value is not null && value.Type.HasTasks(),
        };

    private bool HasWork(IOperation body, bool orDelegates) =>
        _seen.Add((body.Syntax, orDelegates))
        && body.OwnOperations()
            .Any(one =>
                one is IAnonymousFunctionOperation lambda
                    ? RunnerOf(lambda) is not null && HasWork(lambda.Body, orDelegates)
                    : IsWork(one, orDelegates)
            );

    /// <summary>Returns the value of a local variable that is never assigned again. Otherwise null.</summary>
    private static IOperation? InitializerOf(IOperation? value) =>
        value is ILocalReferenceOperation { Local: { DeclaringSyntaxReferences: [var code] } local }
        && value.SemanticModel!.GetOperation(code.GetSyntax())
            is IVariableDeclaratorOperation declared
        && !declared
            .Body()
            .UsesOf(local)
            .Any(use => (use.Parent as IAssignmentOperation)?.Target == use)
            ? declared.Initializer?.Value
            : null;

    private static IOperation? BodyOf(IMethodSymbol method, IOperation caller) =>
        (method.PartialImplementationPart ?? method).CodeIn(
            caller.SemanticModel!.Compilation
        ) switch
        {
            ILocalFunctionOperation local => local.Body,
            var body => body,
        };
}
