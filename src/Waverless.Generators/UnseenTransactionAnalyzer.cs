using System.Collections.Concurrent;
using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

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

    private static bool IsSend(IInvocationOperation call) =>
        ReceiverOf(call)
            is {
                Type:
                {
                    Name: "IJobs" or "IWorkflows" or "IKvStore",
                    ContainingAssembly.Name: "Waverless.Core"
                }
            } service
        && Sends.Any(prefix => IsNamed(call, prefix))
        && !Selects(service.Syntax)
        && !(
            service is ILocalReferenceOperation local
            && local.Local.DeclaringSyntaxReferences.Any(one => Selects(one.GetSyntax()))
        );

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

    /// <summary>Collects the sends of a project, and the contexts and methods that they depend on.</summary>
    private sealed class Project
    {
        // Null stands for a connection.
        private readonly ConcurrentBag<(IInvocationOperation Send, ISymbol? Source)> _sends = [];

        // Whether the node finds the transactions of a context type, or of an async method.
        private readonly ConcurrentDictionary<ISymbol, bool> _isSeen = new(
            SymbolEqualityComparer.Default
        );

        public void Read(OperationBlockAnalysisContext code)
        {
            var calls = code
                .OperationBlocks.SelectMany(one => one.Descendants())
                .OfType<IInvocationOperation>()
                .ToList();
            foreach (var registration in calls.Where(one => one.TargetMethod.IsGenericMethod))
            {
                var type = registration.TargetMethod.TypeArguments.Last();
                if (IsNamed(registration, "AddWaverlessDbContext"))
                {
                    _isSeen[type] = true;
                }
                else if (
                    IsNamed(registration, "AddDbContext")
                    || IsNamed(registration, "AddPooledDbContext")
                )
                {
                    _isSeen.TryAdd(type, false);
                }
            }

            if (
                code.OwningSymbol is IMethodSymbol { IsAsync: true }
                && calls.Any(one =>
                    IsNamed(one, "CreateDbContext") || IsConnection(ReceiverOf(one)?.Type)
                )
                && calls.Any(one =>
                    Begins(one)
                    && !ParentsOf(one)
                        .Any(parent => parent is IUsingOperation or IUsingDeclarationOperation)
                )
                && !calls.Any(one => IsNamed(one, "Commit"))
            )
            {
                _isSeen[code.OwningSymbol] = false;
            }

            if (calls.Any(IsSend))
            {
                calls.ForEach(AddSends);
            }
        }

        public void Report(CompilationAnalysisContext end)
        {
            foreach (
                var send in _sends
                    .Where(one =>
                        one.Source is null
                        || (_isSeen.TryGetValue(one.Source, out var isSeen) && !isSeen)
                    )
                    .Select(one => one.Send)
                    .Distinct()
            )
            {
                end.ReportDiagnostic(
                    Diagnostic.Create(
                        Rules.UnseenTransaction,
                        send.Syntax.GetLocation(),
                        send.TargetMethod.Name
                    )
                );
            }
        }

        private void AddSends(IInvocationOperation call)
        {
            ISymbol? source =
                call.TargetMethod.IsAsync ? call.TargetMethod.OriginalDefinition
                : Begins(call) ? (ReceiverOf(call) as IPropertyReferenceOperation)?.Instance?.Type
                : null;
            var isConnection = Begins(call) && IsConnection(ReceiverOf(call)?.Type);
            if (source is not null || isConnection)
            {
                foreach (
                    var send in During(call)
                        .TakeWhile(one => !IsNamed(one, "UseTransaction"))
                        .Where(IsSend)
                )
                {
                    _sends.Add((send, isConnection ? null : source));
                }
            }
        }
    }
}
