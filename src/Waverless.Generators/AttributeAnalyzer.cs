using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;
using Waverless.Generators.Reading;
using Waverless.Generators.Workflows;

namespace Waverless.Generators;

/// <summary>Reports the attributes of functions and steps that the host cannot apply.</summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
internal sealed class AttributeAnalyzer : DiagnosticAnalyzer
{
    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics { get; } =
        ImmutableArray.Create(Rules.IneffectiveAttribute);

    public override void Initialize(AnalysisContext context)
    {
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.EnableConcurrentExecution();
        context.RegisterOperationAction(CheckFunction, OperationKind.MethodBody);
        context.RegisterOperationAction(CheckDelegate, OperationKind.DelegateCreation);
    }

    private static void CheckFunction(OperationAnalysisContext context)
    {
        if (context.ContainingSymbol is IMethodSymbol method && IsFunction(method))
        {
            CheckCalls(context, context.Operation, LimitsOf(method));
        }
    }

    private static void CheckDelegate(OperationAnalysisContext context)
    {
        if (
            RegistrationOf(context.Operation) is not { } registration
            || MethodOf(context.Operation) is not { } method
            || (method.MethodKind == MethodKind.Ordinary && IsFunction(method))
        )
        {
            return;
        }

        if (registration.TargetMethod.Name == "Step")
        {
            foreach (
                var attribute in SettingsReader
                    .SettingsOf(method)
                    .Where(one => !one.Is(Names.Limit))
            )
            {
                Report(
                    context,
                    context.Operation,
                    SettingsReader.NameOf(attribute),
                    "does not apply to a step; use the step's options, or put the attribute on the workflow"
                );
            }
        }

        // Options and builders name their limits. Those that are created elsewhere can name any limit.
        var settings = registration
            .Arguments.Where(one => one.Parameter?.Name is "options" or "configure")
            .ToList();
        var isInline = settings.TrueForAll(one =>
            one.Value.ConstantValue.HasValue
            || one.Descendants()
                .Any(part => part is IObjectCreationOperation or IAnonymousFunctionOperation)
        );
        if (isInline && BodyOf(method, context) is { } body)
        {
            var named = settings
                .SelectMany(one => one.Descendants())
                .Select(one => one.ConstantValue.Value as string);
            CheckCalls(context, body, LimitsOf(method).Concat(named));
        }
    }

    /// <summary>Reports the calls of limited methods in a function or step that lacks their limit.</summary>
    private static void CheckCalls(
        OperationAnalysisContext context,
        IOperation body,
        IEnumerable<string?> held
    )
    {
        var pending = new Stack<IOperation>(body.ChildOperations);
        while (pending.Count > 0)
        {
            var operation = pending.Pop();
            if (operation is ILocalFunctionOperation || RegistrationOf(operation) is not null)
            {
                continue;
            }

            foreach (var child in operation.ChildOperations)
            {
                pending.Push(child);
            }

            if (
                operation is IInvocationOperation { TargetMethod: var called }
                && LimitsOf(called).FirstOrDefault(one => !held.Contains(one)) is { } limit
            )
            {
                Report(
                    context,
                    operation,
                    "Limit",
                    $"does not apply to this direct call of '{called.Name}'; add [Limit(\"{limit}\")] to the "
                        + "function or step that makes the call"
                );
            }
        }
    }

    /// <summary>Returns the code of a delegate's method. Null if another project contains it.</summary>
    private static IOperation? BodyOf(IMethodSymbol method, OperationAnalysisContext context) =>
        method.MethodKind == MethodKind.AnonymousFunction
            ? context.Operation
            : method.CodeIn(context.Compilation);

    /// <summary>Returns the call that takes a delegate as a function or step. Null for other code.</summary>
    private static IInvocationOperation? RegistrationOf(IOperation? operation) =>
        operation is IDelegateCreationOperation
        && (operation.Parent is IConversionOperation conversion ? conversion : operation).Parent
            is IArgumentOperation
            {
                Parent: IInvocationOperation
                {
                    TargetMethod:
                    {
                        Name: "AddFunction" or "AddWorkflow" or "Step",
                        ContainingAssembly.Name: "Waverless.Core" or "Waverless.Hosting"
                    }
                } call
            }
            ? call
            : null;

    private static IMethodSymbol? MethodOf(IOperation created) =>
        ((IDelegateCreationOperation)created).Target switch
        {
            IAnonymousFunctionOperation lambda => lambda.Symbol,
            IMethodReferenceOperation group => group.Method,
            _ => null,
        };

    private static bool IsFunction(IMethodSymbol method) =>
        SettingsReader.SettingsOf(method).Any(one => Names.TriggerAttributes.Any(one.Is));

    private static IEnumerable<string?> LimitsOf(IMethodSymbol method) =>
        (
            method.MethodKind is MethodKind.AnonymousFunction or MethodKind.LocalFunction
                ? [method]
                : SettingsReader.SourcesOf(method)
        )
            .SelectMany(SettingsReader.SettingsOf)
            .Where(one => one.Is(Names.Limit))
            .Select(one => one.ConstructorArguments.FirstOrDefault().Value as string)
            .Distinct();

    private static void Report(
        OperationAnalysisContext context,
        IOperation place,
        string attribute,
        string reason
    ) =>
        context.ReportDiagnostic(
            Diagnostic.Create(
                Rules.IneffectiveAttribute,
                place.Syntax.GetLocation(),
                attribute,
                reason
            )
        );
}
