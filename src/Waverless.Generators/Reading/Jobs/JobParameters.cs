using Microsoft.CodeAnalysis;
using Waverless.Generators.Models;
using Waverless.Generators.Reading.Clients;

namespace Waverless.Generators.Reading.Jobs;

/// <summary>Divides the parameters of a job into injected and stored ones.</summary>
internal sealed class JobParameters(IMethodSymbol method, JsonTypes json, List<Finding> findings)
{
    /// <summary>The parameters whose arguments are stored.</summary>
    public List<JobParameter> Stored { get; } = [];

    /// <summary>The builder calls that declare the parameters.</summary>
    public List<string> Settings { get; } = [];

    /// <summary>Returns the arguments of the generated call, without those of invalid parameters.</summary>
    public List<Argument> Read() => [.. method.Parameters.Select(Read).OfType<Argument>()];

    private static bool IsService(Parameter parameter) =>
        ServiceArgument.IsMarked(parameter)
        || ServiceArgument.IsTransaction(parameter.Type)
        || Names.Of(parameter.Type) == Names.SqlQueue;

    /// <summary>Returns whether JSON cannot restore a value from its declared type.</summary>
    private static bool IsUnreadable(ITypeSymbol type)
    {
        if (type is IArrayTypeSymbol array)
        {
            return array.Rank > 1 || IsUnreadable(array.ElementType);
        }

        var isCollection = type.AllInterfaces.Any(one =>
            one.SpecialType == SpecialType.System_Collections_IEnumerable
        );
        if (isCollection && type is INamedTypeSymbol { IsGenericType: true } collection)
        {
            return collection.TypeArguments.Any(IsUnreadable);
        }

        var hasContract = type.GetAttributes()
            .Any(one =>
                one.AttributeClass?.Name is "JsonDerivedTypeAttribute" or "JsonConverterAttribute"
            );
        var isOpen =
            type.IsAbstract && Names.Of(type) != "global::System.Text.Json.Nodes.JsonNode"
            || type.SpecialType == SpecialType.System_Object
            || type.TypeKind is TypeKind.Delegate or TypeKind.Dynamic;
        return !hasContract && (isOpen || ReturnValueReader.IsStream(type));
    }

    private Argument? Read(IParameterSymbol symbol)
    {
        var parameter = Parameter.Of(symbol);
        if (Names.Of(symbol.Type) is Names.Context or Names.Token)
        {
            return ContextArgument.Read(parameter);
        }

        if (ParameterShape.Validate(parameter) is null && IsService(parameter))
        {
            var service = ServiceArgument.Read(parameter, "context.Services");
            Settings.Add(service.Requirement ?? "");
            return new(Names.Of(symbol.Type), service.Value);
        }

        if (Validate(parameter) is { } reason)
        {
            var location = symbol.Locations.FirstOrDefault();
            findings.Add(Finding.At(Rules.BadParameter, location, symbol.Name, reason));
            return null;
        }

        return Names.Of(symbol.Type) == Names.Stream
            ? StoreStream(parameter)
            : ParameterRules.Apply(parameter, Store(parameter, symbol.IsParams));
    }

    private string? Validate(Parameter parameter)
    {
        var type = parameter.Type;
        if (ParameterShape.Validate(parameter) is { } reason)
        {
            return reason;
        }

        if (Names.Of(type) == Names.Stream)
        {
            return ValidateStream(parameter);
        }

        if (IsUnreadable(type) || ContextArgument.Read(parameter) is not null)
        {
            return $"has the type '{Names.Short(type)}', which a job cannot store; use a concrete type of "
                + "data, or add [Inject] if the parameter is a service";
        }

        return method.Find(Names.Timer) is not null && !ParameterShape.IsOptional(parameter)
            ? "gets no argument from [Timer]; give it a default value, or set the timer with ToTimer"
            : null;
    }

    private string? ValidateStream(Parameter parameter)
    {
        if (Stored.Exists(one => one.IsStream))
        {
            return "is a second stream; a job stores one, so write the others as blobs and pass their keys";
        }

        return method.Find(Names.Timer) is not null || ParameterShape.IsOptional(parameter)
            ? "is a stream, which each call must pass; remove its default value, '?' and [Timer]"
            : null;
    }

    private Argument StoreStream(Parameter parameter)
    {
        Stored.Add(
            new(parameter.Name, $"{Names.Stream} @{parameter.Name}", "") { IsStream = true }
        );
        return new(Names.Stream, $"stored.OpenStream({Names.Literal(parameter.Name)})");
    }

    private string MetadataOf(ITypeSymbol type) =>
        json.Contains(type)
            ? ClientMethods.MetadataOf(type, json)
            : $"{Names.JobArguments}.TypeOf<{Names.Of(type)}>()";

    private Argument Store(Parameter parameter, bool isParams)
    {
        var name = Names.Literal(parameter.Name);
        json.Use(parameter.Type);
        var metadata = MetadataOf(parameter.Type);
        var omitted = ParameterShape.DefaultValueOf(parameter);
        var declaration =
            $"{(isParams ? "params " : "")}{Names.OfNullable(parameter.Type)} @{parameter.Name}";
        if (parameter.HasExplicitDefaultValue)
        {
            declaration += $" = {ParameterShape.ConstantOf(parameter)}";
        }

        Stored.Add(new(parameter.Name, declaration, metadata));
        Settings.Add(RequestArgument.Describe(parameter, "Query"));
        var value = $"stored.Read({name}, {metadata})";
        if (ParameterShape.IsOptional(parameter))
        {
            value = $"(stored.Contains({name}) ? {value} : {omitted})";
        }

        return new(Names.Of(parameter.Type), value) { Source = $"Query({name}" };
    }
}
