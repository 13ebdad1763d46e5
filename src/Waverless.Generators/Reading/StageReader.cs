using Microsoft.CodeAnalysis;
using Waverless.Generators.Models;

namespace Waverless.Generators.Reading;

/// <summary>
/// Reads the lines, pairs and groups of a method that splits or gathers, as <c>StageSignature</c> does by
/// reflection.
/// </summary>
internal sealed class StageReader(IMethodSymbol method, JsonTypes json, List<Finding> findings)
{
    private const string Binding = "global::Waverless.Splitting.StageBinding";
    private const string Combine = "Waverless.Splitting.CombineAttribute";
    private const string Collections = "global::System.Collections.Generic";
    private const string Sequence = $"{Collections}.IEnumerable<T>";
    private const string AsyncSequence = $"{Collections}.IAsyncEnumerable<T>";
    private const string Entry = $"{Collections}.KeyValuePair<TKey, TValue>";
    private const string Grouping = "global::System.Linq.IGrouping<TKey, TElement>";

    /// <summary>Expression for the builder <c>f</c>, with the declarations that were read.</summary>
    public string Builder { get; private set; } = "f";

    private bool IsStage => (method.Find(Names.Split) ?? method.Find(Names.Gather)) is not null;

    /// <summary>Returns whether a parameter receives the lines or groups of the payload.</summary>
    public bool Binds(Parameter parameter) =>
        IsStage
        && method.Parameters.Contains(parameter.Symbol, SymbolEqualityComparer.Default)
        && ArgumentsOf(parameter.Type, Sequence) is [var item]
        && (IsText(item) || ArgumentsOf(item, Grouping) is not []);

    /// <summary>Returns the argument of such a parameter, and the call that describes the payload.</summary>
    public (Argument Argument, string Description) ReadPayload(Parameter parameter)
    {
        var read = $"await {Binding}.ReadLinesAsync(context)";
        var described = Names.Memory;
        if (ArgumentsOf(ArgumentsOf(parameter.Type, Sequence)[0], Grouping) is [var key, var value])
        {
            if (method.Find(Names.Gather) is null)
            {
                Report(
                    Rules.BadParameter,
                    parameter.Name,
                    "receives groups, which only a gather function has"
                );
            }

            read =
                $"await {Binding}.ReadGroupsAsync<{Names.Of(key)}, {Names.Of(value)}>(context, "
                + $"{ContractOf(key)}, {ContractOf(value)})";
            described = Names.Stream;
            Builder = $"{Binding}.DeclareGroups<{Names.Of(key)}>({Builder}, {ContractOf(key)})";
        }

        // A typed client cannot send these sequences.
        var argument = new Argument(Names.Of(parameter.Type), read, IsAwaited: true)
        {
            Source = Argument.Form,
        };
        return (argument, $".Binds(null, \"\", typeof({described}), false)");
    }

    /// <summary>Returns the conversion of the return value. Null if the type is not supported.</summary>
    public ResponseModel? ReadResponse()
    {
        var type = ReturnValueReader.ValueOf(method);
        if (IsStage && type is not null && FindWriter(type) is { } writer)
        {
            var isTask = !SymbolEqualityComparer.Default.Equals(type, method.ReturnType);
            return new ResponseModel(isTask, $"await {writer}", HasAwait: true);
        }

        var response = new ReturnValueReader(method, json).Read(findings);
        if (IsStage && response is { IsJson: true })
        {
            Builder = $"{Binding}.DeclareJson({Builder}, typeof({Names.Of(type!)}))";
        }

        return response;
    }

    private static bool IsText(ITypeSymbol type) => type.SpecialType == SpecialType.System_String;

    private static ITypeSymbol[] ArgumentsOf(ITypeSymbol type, string definition) =>
        type is INamedTypeSymbol generic && Names.Of(generic.OriginalDefinition) == definition
            ? [.. generic.TypeArguments.Select(WithoutNames)]
            : [];

    // A JSON context lists a tuple without the names of its elements.
    private static ITypeSymbol WithoutNames(ITypeSymbol type) =>
        (type as INamedTypeSymbol)?.TupleUnderlyingType ?? type;

    private static ITypeSymbol[] PartsOf(ITypeSymbol item) =>
        item is INamedTypeSymbol { IsTupleType: true, TypeArguments: [var key, var value] }
            ? [WithoutNames(key), WithoutNames(value)]
            : ArgumentsOf(item, Entry);

    private string? FindWriter(ITypeSymbol type)
    {
        var items = type
            .AllInterfaces.Prepend(type)
            .SelectMany(one => ArgumentsOf(one, Sequence).Concat(ArgumentsOf(one, AsyncSequence)))
            .ToList();
        if (
            items.Select(PartsOf).FirstOrDefault(parts => parts is not [])
            is not [var key, var value]
        )
        {
            return items.Exists(IsText) ? $"{Binding}.AnswerLinesAsync(context, answer)" : null;
        }

        Builder = $"{Binding}.DeclarePairs<{Names.Of(key)}>({Builder}, {ContractOf(key)})";
        return $"{Binding}.AnswerPairsAsync<{Names.Of(key)}, {Names.Of(value)}>(context, answer, "
            + $"{ContractOf(key)}, {ContractOf(value)}, {CombinerOf(value)})";
    }

    private string ContractOf(ITypeSymbol type) =>
        IsText(type) || JsonTypes.IsScalar(ParameterShape.Underlying(type) ?? type)
            ? "null"
            : json.Metadata(type);

    private string CombinerOf(ITypeSymbol value)
    {
        var attribute = SettingsReader
            .SourcesOf(method)
            .Select(one => one.Find(Combine))
            .FirstOrDefault(one => one is not null);
        if (attribute?.ConstructorArguments is not [{ Value: string name }])
        {
            return "null";
        }

        if (!method.ContainingType.GetMembers(name).OfType<IMethodSymbol>().Any(Fits))
        {
            var type = Names.Short(value);
            Report(
                Rules.BadMethod,
                method.Name,
                $"its combiner does not fit its values; expected 'public static {type} "
                    + $"{name}({type} a, {type} b)'"
            );
        }

        return $"{Names.Of(method.ContainingType)}.@{name}";

        bool Fits(IMethodSymbol one) =>
            one is { IsStatic: true, Parameters: [var first, var second] }
            && MethodReader.Validate(one) is null
            && new[] { one.ReturnType, first.Type, second.Type }.All(type =>
                SymbolEqualityComparer.Default.Equals(WithoutNames(type), value)
            );
    }

    private void Report(DiagnosticDescriptor rule, params string[] arguments) =>
        findings.Add(Finding.At(rule, method.Locations.FirstOrDefault(), arguments));
}
