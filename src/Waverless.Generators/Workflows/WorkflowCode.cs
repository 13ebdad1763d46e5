using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;
using Waverless.Generators.Reading;

namespace Waverless.Generators.Workflows;

/// <summary>Classifies the code of a type as workflow code, step code or other code.</summary>
/// <remarks>
/// A function with a workflow context parameter is workflow code. So are the lambdas, local
/// functions and delegate variables that workflow code calls. A delegate passed to <c>Step</c> is
/// step code, and so is everything that step code calls.
/// </remarks>
internal sealed class WorkflowCode
{
    private static readonly SymbolEqualityComparer Comparer = SymbolEqualityComparer.Default;

    private readonly Dictionary<ISymbol, List<IOperation>> _operations = new(Comparer);
    private readonly Dictionary<ISymbol, List<ISymbol>> _callees = new(Comparer);
    private readonly Dictionary<ISymbol, IOperation> _initializers = new(Comparer);
    private readonly Dictionary<IOperation, ISymbol> _groupCallers = [];
    private readonly Dictionary<IOperation, ISymbol> _functions = [];
    private readonly Dictionary<ISymbol, List<IOperation>> _uses = new(Comparer);
    private readonly HashSet<ISymbol> _steps = new(Comparer);
    private readonly HashSet<ISymbol> _certain = new(Comparer);

    // Delegates that a method of the program or of a library gets. That method can run them in a step.
    private readonly HashSet<ISymbol> _handedOver = new(Comparer);

    // Maps workflow code to the name of its workflow context variable, which diagnostics quote.
    private readonly Dictionary<ISymbol, string> _workflows = new(Comparer);

    public WorkflowCode(IEnumerable<(ISymbol Owner, IOperation Body)> members)
    {
        foreach (var (owner, body) in members)
        {
            Read(owner, body);
        }

        foreach (var step in _steps.ToList())
        {
            MarkCalleesAsSteps(step);
        }

        foreach (var function in _operations.Keys.Where(one => !_steps.Contains(one)))
        {
            if (ContextNameOf(function) is { } flow)
            {
                MarkAsWorkflow(function, flow);
            }
        }

        foreach (var function in _workflows.Keys.Where(IsProvenWorkflow))
        {
            MarkAsCertain(function);
        }
    }

    /// <summary>Operations that run again whenever a workflow continues.</summary>
    public IEnumerable<(IOperation Operation, string Flow)> InWorkflows =>
        from workflow in _workflows
        from operation in OperationsOf(workflow.Key)
        where operation is not IMethodReferenceOperation || IsRunByWorkflow(operation)
        select (operation, workflow.Value);

    /// <summary>Operations that run in a step.</summary>
    public IEnumerable<IOperation> InSteps => _steps.SelectMany(OperationsOf);

    /// <summary>Workflow code, and the other code that no step runs.</summary>
    public IEnumerable<IOperation> OutsideSteps =>
        _operations
            .Keys.Where(one => IsWorkflow(one) || !_steps.Contains(one))
            .SelectMany(OperationsOf);

    /// <summary>Returns the member, local function or lambda that contains an operation.</summary>
    public ISymbol FunctionOf(IOperation operation) => _functions[operation];

    /// <summary>Returns the operations that call or pass a function or a delegate variable.</summary>
    public IReadOnlyList<IOperation> UsesOf(ISymbol target) =>
        _uses.TryGetValue(target, out var uses) ? uses : [];

    /// <summary>
    /// If an expression refers to a local variable with an initializer, returns the initializer.
    /// Otherwise, returns the expression. Conversions are removed in both cases.
    /// </summary>
    public IOperation OriginOf(IOperation value) =>
        value.WithoutConversions() is ILocalReferenceOperation variable
        && _initializers.TryGetValue(variable.Local, out var initial)
            ? initial.WithoutConversions()
            : value.WithoutConversions();

    /// <summary>Returns whether an object was certainly created outside of the workflow.</summary>
    public bool IsShared(IOperation? value) =>
        value?.WithoutConversions() switch
        {
            ILocalReferenceOperation variable => IsOutside(variable.Local.ContainingSymbol),
            IParameterReferenceOperation { Parameter.ContainingSymbol: var function } => IsOutside(
                function
            ) && !function.ContainingType.HasContext(),
            IFieldReferenceOperation { Instance: null or IInstanceReferenceOperation } field =>
                field.Field.IsReadOnly && !field.Field.ContainingType.HasContext(),
            IMemberReferenceOperation member => IsShared(member.Instance),
            _ => false,
        };

    /// <summary>Returns whether a function is workflow code.</summary>
    public bool IsWorkflow(ISymbol function) => _workflows.ContainsKey(function);

    /// <summary>Returns whether a step runs a function.</summary>
    public bool IsStep(ISymbol function) => _steps.Contains(function);

    /// <summary>Returns whether only steps call a function.</summary>
    public bool IsOnlyStep(ISymbol function) =>
        !IsWorkflow(function)
        && UsesOf(function).All(use => use is not IInvocationOperation || IsStep(FunctionOf(use)));

    /// <summary>
    /// Returns false for an operation in workflow code that a step can run instead. For example, a step of
    /// another class can call a method that only reads the id of the context.
    /// </summary>
    public bool IsCertainlyReplayed(IOperation operation) =>
        _certain.Contains(FunctionOf(operation))
        && !(
            operation is IMethodReferenceOperation group
            && _handedOver.Contains(group.Method.OriginalDefinition)
        );

    /// <summary>Returns the operations of the function that declares a variable.</summary>
    public IEnumerable<IOperation> OperationsAround(ILocalSymbol variable) =>
        OperationsOf(variable.ContainingSymbol);

    private bool IsRunByWorkflow(IOperation group) =>
        _groupCallers.TryGetValue(group, out var caller) && _workflows.ContainsKey(caller);

    private bool IsOutside(ISymbol function) =>
        !_workflows.ContainsKey(function)
        && (function.ContainingSymbol is not IMethodSymbol outer || IsOutside(outer));

    private List<IOperation> OperationsOf(ISymbol function) =>
        _operations.TryGetValue(function, out var operations) ? operations : [];

    private List<ISymbol> CalleesOf(ISymbol node) =>
        _callees.TryGetValue(node, out var callees) ? callees : [];

    /// <summary>
    /// Returns the name of a function's workflow context, or null if the function has none. The
    /// context is normally a parameter. A lambda or local function can also capture it. The name then
    /// comes from a call on the context: <c>flow.Step(...)</c> gives <c>flow</c>.
    /// </summary>
    private string? ContextNameOf(ISymbol function)
    {
        if (function.ContextParameter() is { } parameter)
        {
            return parameter.Name is "_" or "" ? "flow" : parameter.Name;
        }

        return IsNested(function)
            ? OperationsOf(function)
                .Select(MemberUse.Of)
                .Where(use => use is { IsRecorded: true } && !use.Member.ContainingType.IsHandle())
                .Select(use =>
                    use!.Receiver ?? (use.Arguments is [var extended, ..] ? extended.Value : null)
                )
                .FirstOrDefault()
                ?.Syntax.ToString()
            : null;
    }

    private bool IsProvenWorkflow(ISymbol function) =>
        function.Find(Names.Workflow) is not null
        || OperationsOf(function).Exists(one => MemberUse.Of(one) is { IsRecorded: true })
        || UsesOf(function)
            .Any(use =>
                use is not IInvocationOperation
                && use.Ancestors().OfType<IInvocationOperation>().FirstOrDefault()
                    is { TargetMethod.Name: "AddWorkflow" }
            );

    private void MarkAsCertain(ISymbol node)
    {
        if (!_certain.Add(node))
        {
            return;
        }

        foreach (
            var callee in CalleesOf(node)
                .Where(one => IsWorkflow(one) && !_handedOver.Contains(one))
        )
        {
            MarkAsCertain(callee);
        }
    }

    private void MarkCalleesAsSteps(ISymbol step)
    {
        foreach (var callee in CalleesOf(step))
        {
            if (_steps.Add(callee))
            {
                MarkCalleesAsSteps(callee);
            }
        }
    }

    private void MarkAsWorkflow(ISymbol node, string flow)
    {
        if (_workflows.ContainsKey(node))
        {
            return;
        }

        _workflows.Add(node, flow);
        foreach (var callee in CalleesOf(node))
        {
            if (callee.ContextParameter() is not null)
            {
                MarkAsWorkflow(callee, ContextNameOf(callee)!);
            }
            else if (callee is ILocalSymbol || IsNested(callee))
            {
                MarkAsWorkflow(callee, flow);
            }
        }
    }

    private void Read(ISymbol function, IOperation body)
    {
        foreach (var operation in body.OwnOperations())
        {
            Add(_operations, function, operation);
            _functions[operation] = function;
            if (operation.DeclaredFunction() is { } nested)
            {
                foreach (var child in operation.ChildOperations)
                {
                    Read(nested, child);
                }
            }

            switch (operation)
            {
                case IAnonymousFunctionOperation lambda:
                    Follow(function, lambda, lambda.Symbol);
                    break;
                case IMethodReferenceOperation group:
                    Follow(function, group, group.Method.OriginalDefinition);
                    break;
                case ILocalReferenceOperation { Type.TypeKind: TypeKind.Delegate } variable:
                    Follow(function, variable, variable.Local);
                    break;
                case IInvocationOperation call:
                    Add(_callees, function, call.TargetMethod.OriginalDefinition);
                    Add(_uses, call.TargetMethod.OriginalDefinition, operation);
                    break;
                case IVariableDeclaratorOperation { Initializer: { } initializer } declared:
                    _initializers[declared.Symbol] = initializer.Value;
                    break;
            }
        }
    }

    /// <summary>
    /// Records how a delegate is used. A delegate passed to <c>Step</c> is step code. Any other
    /// delegate is added to the call graph if its caller is known.
    /// </summary>
    /// <remarks>
    /// Local variables are nodes in the call graph too: <c>Action a = Foo;</c> adds an edge from
    /// <c>a</c> to <c>Foo</c>. A delegate that is stored in a field is ignored, because its callers
    /// are unknown.
    /// </remarks>
    private void Follow(ISymbol function, IOperation value, ISymbol target)
    {
        Add(_uses, target, value);
        var use = value
            .Ancestors()
            .FirstOrDefault(one =>
                one
                    is not (
                        IDelegateCreationOperation
                        or IConversionOperation
                        or IConditionalOperation
                        or ICoalesceOperation
                        or ISwitchExpressionArmOperation
                        or ISwitchExpressionOperation
                        or IArrayInitializerOperation { IsImplicit: true }
                        or IArrayCreationOperation { IsImplicit: true }
                    )
            );
        if (use is IArgumentOperation && use.Parent.CallsContext("Step"))
        {
            _steps.Add(target);
        }
        else if (CallerOf(function, use) is { } caller)
        {
            Add(_callees, caller, target);
            if (
                use
                    is IArgumentOperation
                    {
                        Parent: IInvocationOperation { TargetMethod: var receiver }
                    }
                && !receiver.IsContextMember()
                && !receiver.IsOfSystem()
            )
            {
                _handedOver.Add(target);
            }

            if (value is IMethodReferenceOperation)
            {
                _groupCallers[value] = caller;
            }
        }
    }

    private static ISymbol? CallerOf(ISymbol function, IOperation? use) =>
        use switch
        {
            IVariableInitializerOperation { Parent: IVariableDeclaratorOperation declared } =>
                declared.Symbol,
            IAssignmentOperation { Target: ILocalReferenceOperation variable } => variable.Local,
            IArgumentOperation { Parent: IInvocationOperation call } argument
                when RunsArgument(call, argument) => function,
            IInvocationOperation => function,
            _ => null,
        };

    private static bool RunsArgument(IInvocationOperation call, IArgumentOperation argument) =>
        call.TargetMethod.IsContextMember()
        || (
            argument.Parameter?.OriginalDefinition.Type.TypeKind == TypeKind.Delegate
            && call.TargetMethod.MethodKind
                is not (MethodKind.LocalFunction or MethodKind.DelegateInvoke)
            && MemberUse.Of(call) is { GetsContext: false }
        );

    private static bool IsNested(ISymbol function) =>
        function
            is IMethodSymbol
            {
                MethodKind: MethodKind.AnonymousFunction or MethodKind.LocalFunction
            };

    private static void Add<T>(Dictionary<ISymbol, List<T>> lists, ISymbol key, T item)
    {
        if (!lists.TryGetValue(key, out var list))
        {
            lists.Add(key, list = []);
        }

        list.Add(item);
    }
}
