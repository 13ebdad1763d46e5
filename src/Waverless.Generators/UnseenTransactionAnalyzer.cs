using System.Collections.Concurrent;
using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;
using Waverless.Generators.Reading;
using Waverless.Generators.Workflows;

namespace Waverless.Generators;

/// <summary>Reports sends during a database transaction that the node cannot find at run time.</summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
internal sealed class UnseenTransactionAnalyzer : DiagnosticAnalyzer
{
    private static readonly string[] Sends = ["Enqueue", "Start", "Raise"];

    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics { get; } =
        ImmutableArray.Create(Rules.UnseenTransaction);

    public override void Initialize(AnalysisContext context)
    {
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.EnableConcurrentExecution();
        context.RegisterCompilationStartAction(static start =>
        {
            var project = new Project();
            start.RegisterOperationBlockAction(project.Read);
            start.RegisterCompilationEndAction(project.Report);
        });
    }

    private static IOperation? ReceiverOf(IInvocationOperation call) =>
        call.TargetMethod.IsExtensionMethod ? call.Arguments[0].Value : call.Instance;

    private static bool IsNamed(IInvocationOperation call, string prefix) =>
        call.TargetMethod.Name.StartsWith(prefix, StringComparison.Ordinal);

    private static bool Begins(IInvocationOperation call) => IsNamed(call, "BeginTransaction");

    private static bool Ends(IInvocationOperation call) =>
        IsNamed(call, "Commit") || IsNamed(call, "Rollback") || IsNamed(call, "Dispose");

    /// <summary>Returns whether a call is in a branch that leaves the method before a later call.</summary>
    private static bool LeavesBefore(IInvocationOperation call, IInvocationOperation later) =>
        ParentsOf(call).OfType<IBlockOperation>().FirstOrDefault() is { } block
        && !block.Syntax.Span.Contains(later.Syntax.Span)
        && block.Operations.LastOrDefault() is IReturnOperation or IThrowOperation;

    private static bool IsPassedOn(IOperation service) =>
        service.Parent switch
        {
            IInvocationOperation or IFieldInitializerOperation => false,
            IAssignmentOperation assignment => assignment.Target is not IMemberReferenceOperation,
            IArgumentOperation { Parent: IInvocationOperation call } => call.TargetMethod
                .ContainingAssembly
                ?.Name != "Waverless.Core",
            _ => true,
        };

    /// <summary>Returns whether a send joins the transaction of a function, which a failure undoes.</summary>
    private static bool IsInFunction(IInvocationOperation send) =>
        ParentsOf(send).Any(one => one is IInvocationOperation { TargetMethod.Name: "AddFunction" })
        || (
            send.SemanticModel?.GetEnclosingSymbol(send.Syntax.SpanStart) is IMethodSymbol method
            && SettingsReader
                .SourcesOf(method)
                .Any(one =>
                    one.Find(Names.Job) is not null || one.Find(Names.Functions) is not null
                )
        );

    private static bool IsService(ITypeSymbol? type) =>
        type
            is {
                Name: "IJobs" or "IWorkflows" or "IKvStore",
                ContainingAssembly.Name: "Waverless.Core"
            };

    private static bool IsSend(IInvocationOperation call) =>
        ReceiverOf(call) is { } service
        && IsService(service.Type)
        && Sends.Any(prefix => IsNamed(call, prefix))
        && !Selects(service.Syntax)
        && !(
            service is ILocalReferenceOperation local
            && local.Local.DeclaringSyntaxReferences.Any(one => Selects(one.GetSyntax()))
        );

    /// <summary>Returns the field or property that an operation names, or null.</summary>
    private static ISymbol? MemberOf(IOperation? code) =>
        (code as IMemberReferenceOperation)?.Member.OriginalDefinition;

    private static bool Selects(SyntaxNode code) =>
        code.DescendantTokens()
            .Any(token => token.ValueText is "InTransaction" or "OutsideTransaction");

    private static IEnumerable<IOperation> ParentsOf(IOperation code)
    {
        for (var parent = code.Parent; parent is not null; parent = parent.Parent)
        {
            yield return parent;
        }
    }

    /// <summary>Returns the calls after a call, up to the last commit or the end of its block.</summary>
    private static IEnumerable<IInvocationOperation> During(IInvocationOperation begin)
    {
        var later = ParentsOf(begin)
            .FirstOrDefault(one => one is IBlockOperation or IUsingOperation)
            .Descendants()
            .OfType<IInvocationOperation>()
            .Where(one => one.Syntax.SpanStart > begin.Syntax.Span.End)
            .ToList();
        var commit = later.FindLastIndex(one => IsNamed(one, "Commit"));
        return commit < 0 ? later : later.Take(commit);
    }

    private static bool IsConnection(ITypeSymbol? type) =>
        type is not null
        && type.AllInterfaces.Prepend(type).Any(one => one.Name == "IDbConnection");

    /// <summary>Returns whether a call begins a transaction that outlives its method.</summary>
    private static bool LeavesOpen(IInvocationOperation call) =>
        Begins(call)
        && !ParentsOf(call).Any(one => one is IUsingOperation or IUsingDeclarationOperation);

    /// <summary>Returns a method and the interface members through which code can call it.</summary>
    private static IEnumerable<ISymbol> NamesOf(ISymbol method) =>
        (method.ContainingType?.AllInterfaces ?? ImmutableArray<INamedTypeSymbol>.Empty)
            .SelectMany(one => one.GetMembers(method.Name))
            .Where(one =>
                !one.DeclaringSyntaxReferences.IsEmpty
                && SymbolEqualityComparer.Default.Equals(
                    method.ContainingType!.FindImplementationForInterfaceMember(one),
                    method
                )
            )
            .Select(one => one.OriginalDefinition)
            .Append(method);

    /// <summary>Collects the calls of a project, and follows them between its methods.</summary>
    private sealed class Project
    {
        private readonly ConcurrentBag<(
            ISymbol Method,
            List<IInvocationOperation> Calls
        )> _methods = [];

        // Whether all values of a field or property name their transaction.
        private readonly ConcurrentDictionary<ISymbol, bool> _members = new(
            SymbolEqualityComparer.Default
        );

        private IEnumerable<IInvocationOperation> Calls => _methods.SelectMany(one => one.Calls);

        public void Read(OperationBlockAnalysisContext code)
        {
            ReadValues(code);
            foreach (
                var calls in code
                    .OperationBlocks.SelectMany(one => one.Descendants())
                    .OfType<IInvocationOperation>()
                    .GroupBy(call =>
                        ParentsOf(call).OfType<ILocalFunctionOperation>().FirstOrDefault()
                    )
            )
            {
                _methods.Add((calls.Key?.Symbol ?? code.OwningSymbol, [.. calls]));
            }
        }

        public void Report(CompilationAnalysisContext end)
        {
            if (!Calls.Any(Begins))
            {
                return;
            }

            var (unseen, senders) = (FindUnseen(), FindSenders());
            var sends =
                from begin in Calls
                where
                    BeginsIn(begin, unseen)
                    || unseen.Contains(begin.TargetMethod.OriginalDefinition)
                from send in During(begin).TakeWhile(one => !IsNamed(one, "UseTransaction"))
                where
                    IsOpenSend(send)
                    || (senders.Contains(send.TargetMethod.OriginalDefinition) && !IsSelected(send))
                group begin by send;
            foreach (var begins in sends)
            {
                var send = begins.Key;
                var isCertain = begins.Any(begin => IsCertain(begin, send));
                end.ReportDiagnostic(
                    Rules.UnseenTransaction.At(send, isCertain, send.TargetMethod.Name)
                );
            }
        }

        /// <summary>
        /// Returns whether one method begins the transaction of a connection, sends, and then commits.
        /// Another project can register a context, and a called method can send only under a condition.
        /// </summary>
        private bool IsCertain(IInvocationOperation begin, IInvocationOperation send)
        {
            var ends = send.Body()
                .OwnOperations()
                .OfType<IInvocationOperation>()
                .Where(one => Ends(one) && one.Syntax.SpanStart > begin.Syntax.Span.End)
                .ToList();
            return IsConnection(ReceiverOf(begin)?.Type)
                && IsOpenSend(send)
                && begin.Body() == send.Body()
                && !send.Ancestors().Any(one => one is ICatchClauseOperation)
                && !ends.Exists(one =>
                    one.Syntax.SpanStart < send.Syntax.SpanStart && !LeavesBefore(one, send)
                )
                && ends.Exists(one =>
                    IsNamed(one, "Commit") && one.Syntax.SpanStart > send.Syntax.SpanStart
                )
                && !IsInFunction(send)
                && !PassesSelected();
        }

        /// <summary>Returns whether code passes on a service that has named its transaction.</summary>
        private bool PassesSelected() =>
            Calls.Any(call =>
                call.TargetMethod.Name is "InTransaction" or "OutsideTransaction"
                && (call.UsesOfVariable() ?? [call]).Any(IsPassedOn)
            );

        private void ReadValues(OperationBlockAnalysisContext code)
        {
            foreach (var block in code.OperationBlocks)
            {
                if (block is ISymbolInitializerOperation initializer)
                {
                    AddValue(code.OwningSymbol, initializer.Value);
                }

                foreach (var assignment in block.Descendants().OfType<IAssignmentOperation>())
                {
                    AddValue(MemberOf(assignment.Target), assignment.Value);
                }

                if (
                    code.OwningSymbol is IMethodSymbol { MethodKind: MethodKind.PropertyGet } getter
                )
                {
                    AddValue(getter.AssociatedSymbol, block);
                }
            }
        }

        private void AddValue(ISymbol? member, IOperation value)
        {
            var type = (member as IFieldSymbol)?.Type ?? (member as IPropertySymbol)?.Type;
            if (IsService(type) && value.ConstantValue is not { HasValue: true })
            {
                var selects = Selects(value.Syntax);
                _members.AddOrUpdate(member!, selects, (_, others) => others && selects);
            }
        }

        private bool IsSelectedMember(IOperation? code) =>
            MemberOf(code) is { } member
            && _members.TryGetValue(member, out var selects)
            && selects;

        private bool IsSelected(IInvocationOperation call) =>
            Selects(call.Syntax) || call.Arguments.Any(one => IsSelectedMember(one.Value));

        private bool IsOpenSend(IInvocationOperation call) =>
            IsSend(call) && !IsSelectedMember(ReceiverOf(call));

        private static bool BeginsIn(IInvocationOperation call, HashSet<ISymbol> contexts) =>
            Begins(call)
            && (
                IsConnection(ReceiverOf(call)?.Type)
                || (
                    ReceiverOf(call) is IPropertyReferenceOperation { Instance.Type: { } type }
                    && contexts.Contains(type)
                )
            );

        /// <summary>Returns the context types and methods whose transactions the node cannot find.</summary>
        private HashSet<ISymbol> FindUnseen()
        {
            var unseen = new HashSet<ISymbol>(
                TypesOf("AddDbContext").Concat(TypesOf("AddPooledDbContext")),
                SymbolEqualityComparer.Default
            );
            unseen.ExceptWith(TypesOf("AddWaverlessDbContext"));
            foreach (var (method, calls) in _methods)
            {
                var hidesContext =
                    method is IMethodSymbol { IsAsync: true }
                    && calls.Any(one => IsNamed(one, "CreateDbContext"));
                if (
                    calls.Any(one => LeavesOpen(one) && (hidesContext || BeginsIn(one, unseen)))
                    && !calls.Any(one => IsNamed(one, "Commit"))
                )
                {
                    unseen.UnionWith(NamesOf(method));
                }
            }

            return unseen;
        }

        private IEnumerable<ISymbol> TypesOf(string registration) =>
            Calls
                .Where(one => one.TargetMethod.IsGenericMethod && IsNamed(one, registration))
                .Select(one => one.TargetMethod.TypeArguments.Last());

        /// <summary>Returns the methods that send, directly or through other methods.</summary>
        private HashSet<ISymbol> FindSenders()
        {
            var callers = _methods
                .SelectMany(
                    one =>
                        one.Calls.Where(call =>
                            !call.TargetMethod.DeclaringSyntaxReferences.IsEmpty
                            && !IsSelected(call)
                        ),
                    (one, call) =>
                        (one.Method, Callee: (ISymbol)call.TargetMethod.OriginalDefinition)
                )
                .ToLookup(one => one.Callee, one => one.Method, SymbolEqualityComparer.Default);
            var senders = new HashSet<ISymbol>(SymbolEqualityComparer.Default);
            var found = _methods
                .Where(one => one.Calls.Any(IsOpenSend))
                .Select(one => one.Method)
                .ToList();
            for (var index = 0; index < found.Count; index++)
            {
                found.AddRange(
                    NamesOf(found[index]).Where(senders.Add).SelectMany(name => callers[name])
                );
            }

            return senders;
        }
    }
}
