using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;
using Waverless.Generators.Reading;

namespace Waverless.Generators;

/// <summary>Reports the attributes of functions and steps that the host cannot see or apply.</summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
internal sealed class AttributeAnalyzer : DiagnosticAnalyzer
{
    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics { get; } =
        ImmutableArray.Create(Rules.IneffectiveAttribute);

    public override void Initialize(AnalysisContext context)
    {
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.EnableConcurrentExecution();
        context.RegisterOperationAction(CheckCall, OperationKind.Invocation);
        context.RegisterOperationAction(CheckDelegate, OperationKind.DelegateCreation);
    }

    /// <summary>Reports a function or step that calls a limited method, and lacks the limit.</summary>
    private static void CheckCall(OperationAnalysisContext context)
    {
        var called = ((IInvocationOperation)context.Operation).TargetMethod;
        var around = context.Operation;
        while (around is not null && RegistrationOf(around) is null)
        {
            around = around.Parent;
        }

        var caller = around is null ? context.ContainingSymbol as IMethodSymbol : MethodOf(around);
        if (caller is null || (around is null && !IsFunction(caller)))
        {
            return;
        }

        // Options and builders name their limits. Those that are created elsewhere can name any limit.
        var settings =
            RegistrationOf(around)
                ?.Arguments.Where(one => one.Parameter?.Name is "options" or "configure")
                .ToList()
            ?? [];
        if (
            settings.Exists(one =>
                !one.Value.ConstantValue.HasValue
                && !one.Descendants()
                    .Any(part => part is IObjectCreationOperation or IAnonymousFunctionOperation)
            )
        )
        {
            return;
        }

        var named = settings
            .SelectMany(one => one.Descendants())
            .Select(one => one.ConstantValue.Value as string);
        foreach (
            var limit in LimitsOf(called)
                .Where(one => !LimitsOf(caller).Contains(one) && !named.Contains(one))
        )
        {
            Report(
                context,
                "Limit",
                $"does not apply to this direct call of '{called.Name}'; add [Limit(\"{limit}\")] to the "
                    + "function or step that makes the call"
            );
        }
    }

    private static void CheckDelegate(OperationAnalysisContext context)
    {
        if (
            RegistrationOf(context.Operation) is not { } registration
            || MethodOf(context.Operation) is not { } method
        )
        {
            return;
        }

        var own = SettingsReader.SettingsOf(method).ToList();
        var isStep = !registration.TargetMethod.Name.StartsWith("Add", StringComparison.Ordinal);
        if (isStep && (method.MethodKind != MethodKind.Ordinary || !IsFunction(method)))
        {
            foreach (var attribute in own.Where(one => !one.Is(Names.Limit)))
            {
                Report(
                    context,
                    NameOf(attribute),
                    "does not apply to a step; use the step's options, or put the attribute on the workflow"
                );
            }
        }

        var options = context.Options.AnalyzerConfigOptionsProvider.GlobalOptions;
        if (
            options.TryGetValue("build_property.EnableTrimAnalyzer", out var text)
            && bool.TryParse(text, out var isTrimmed)
            && isTrimmed
        )
        {
            var inherited = SettingsReader
                .SourcesOf(method)
                .OfType<IMethodSymbol>()
                .SelectMany(SettingsReader.SettingsOf)
                .Select(NameOf);
            var kept = method.IsAbstract ? [] : own.Select(NameOf);
            foreach (var name in inherited.Except(kept))
            {
                Report(
                    context,
                    name,
                    $"is inherited by '{method.Name}', and trimming can remove it; pass a lambda or an "
                        + "implementation that has the attribute"
                );
            }
        }
    }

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

    private static string NameOf(AttributeData attribute) =>
        attribute.AttributeClass!.Name.Replace("Attribute", "");

    private static void Report(OperationAnalysisContext context, string attribute, string reason) =>
        context.ReportDiagnostic(
            Diagnostic.Create(
                Rules.IneffectiveAttribute,
                context.Operation.Syntax.GetLocation(),
                attribute,
                reason
            )
        );
}
