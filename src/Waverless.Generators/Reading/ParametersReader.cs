using Microsoft.CodeAnalysis;
using Waverless.Generators.Models;

namespace Waverless.Generators.Reading;

/// <summary>Determines the value that each parameter of a method receives.</summary>
internal sealed class ParametersReader(
    IMethodSymbol method,
    JsonTypes json,
    PlaceholderNames placeholders,
    List<Finding> findings
)
{
    private readonly RequestArgument _request = RequestArgument.Of(method, findings);
    private readonly List<Argument> _arguments = [];
    private readonly List<string> _requiredServices = [];
    private readonly List<string> _payloads = [];

    /// <summary>
    /// Whether several parameters could receive the payload or a value of the query string.
    /// </summary>
    private bool HasSeveralInputs => method.Parameters.Count(IsInput) > 1;

    /// <summary>Whether HTTP requests start the function, explicitly or by default.</summary>
    private bool IsHttp =>
        method.Find(Names.Http) is not null
        || Names.TriggerAttributes.All(name => name == Names.Function || method.Find(name) is null);

    public ParametersReadResult Read()
    {
        foreach (var parameter in method.Parameters)
        {
            if (ParameterShape.Validate(parameter) is { } why)
            {
                Report(Rules.BadParameter, parameter, parameter.Name, why);
            }
            else if (Read(parameter) is { } argument)
            {
                _arguments.Add(ParameterRules.Apply(parameter, argument));
            }
        }

        if (_payloads.Count > 1)
        {
            var names = string.Join(" and ", _payloads.Select(name => $"'{name}'"));
            Report(Rules.SeveralPayloads, method, names, method.Name);
        }

        return new ParametersReadResult(_arguments, _requiredServices);
    }

    private Argument? Read(IParameterSymbol parameter)
    {
        if (ContextArgument.Read(parameter) is { } ofContext)
        {
            if (Names.Of(parameter.Type) == Names.Key && !placeholders.HasTriggers)
            {
                Report(
                    Rules.KeyWithoutTrigger,
                    parameter,
                    parameter.Name,
                    "is the key of a key event, but the function has no key trigger; expected "
                        + "[KvTrigger]"
                );
            }

            if (Names.Of(parameter.Type) == Names.User)
            {
                _requiredServices.Add(".ReadsUser()");
            }

            return ofContext;
        }

        if (
            ServiceArgument.IsMarked(parameter)
            || ServiceArgument.IsTransaction(parameter.Type)
            || parameter.Type.Find(Names.Client) is not null
        )
        {
            return Service(parameter);
        }

        if (_request.Contains(parameter))
        {
            return OfRequest(parameter) is { } value
                ? value with
                {
                    Source = RequestArgument.InputOf(parameter),
                }
                : null;
        }

        if (placeholders.Contains(parameter.Name))
        {
            return Part(parameter);
        }

        var isQueried =
            IsHttp && QueryArgument.CanRead(parameter) && !RequestArgument.IsBody(parameter);
        if (isQueried && (HasSeveralInputs || _request.HasRoute || !IsPayload(parameter)))
        {
            _requiredServices.Add(".ReadsQuery()");
            return QueryArgument.Read(parameter) with
            {
                Source = $"Query({Names.Literal(parameter.Name)}",
            };
        }

        if (PlainPayload.Read(parameter) is { } plain)
        {
            _payloads.Add(parameter.Name);
            return plain with { Source = Argument.Payload };
        }

        if (IsPayload(parameter))
        {
            var payload = Json(parameter) with { Source = Argument.Payload };
            return isQueried ? QueryArgument.OrElse(parameter, payload) : payload;
        }

        if (parameter.Type.IsAbstract)
        {
            return Service(parameter);
        }

        var type = ParameterShape.Underlying(parameter.Type) ?? parameter.Type;
        Report(Rules.AmbiguousParameter, parameter, parameter.Name, Names.Short(type), json.Name);
        return null;
    }

    private bool IsInput(IParameterSymbol parameter) =>
        ContextArgument.Read(parameter) is null
        && !ServiceArgument.IsMarked(parameter)
        && !placeholders.Contains(parameter.Name)
        && !_request.Contains(parameter)
        && (IsPayload(parameter) || QueryArgument.CanRead(parameter));

    /// <summary>Returns whether the payload can be read as the type of a parameter.</summary>
    private bool IsPayload(IParameterSymbol parameter) =>
        PlainPayload.Read(parameter) is not null
        || json.Contains(parameter.Type)
        || json.Contains(ParameterShape.Underlying(parameter.Type) ?? parameter.Type);

    private Argument Service(IParameterSymbol parameter)
    {
        var service = ServiceArgument.Read(parameter, "context.Services");
        if (service.Requirement is { } need)
        {
            _requiredServices.Add(need);
        }

        return new Argument(Names.Of(parameter.Type), service.Value);
    }

    private Argument? OfRequest(IParameterSymbol parameter)
    {
        var value = _request.Read(parameter, IsHttp, out var need, out var why);
        if (value is null)
        {
            Report(Rules.BadParameter, parameter, parameter.Name, why!);
            return null;
        }

        _requiredServices.Add(need);
        return placeholders.Contains(parameter.Name) && Part(parameter) is { } part
            ? value with
            {
                Value = $"context.Key is not null ? ({part.Value}) : ({value.Value})",
            }
            : value;
    }

    private Argument? Part(IParameterSymbol parameter)
    {
        var part = PartArgument.Read(
            parameter,
            isAlwaysThere: placeholders.AllContain(parameter.Name),
            out var why
        );
        if (part is null)
        {
            Report(Rules.BadPart, parameter, parameter.Name, why!);
        }

        return part;
    }

    private Argument Json(IParameterSymbol parameter)
    {
        _payloads.Add(parameter.Name);
        var isKeyOnly =
            placeholders.HasTriggers
            && method.Find(Names.Http) is null
            && method.Find(Names.Rpc) is null
            && method.Find(Names.Queue) is null
            && method.Find(Names.OnDeadLetter) is null;
        if (isKeyOnly)
        {
            Report(
                Rules.KeyWithoutTrigger,
                parameter,
                parameter.Name,
                "is JSON, but only key events start the function, and their payload is the key; "
                    + "use FunctionContext.GetJsonAsync to read the value"
            );
        }

        return JsonPayload.Read(parameter, json);
    }

    private void Report(DiagnosticDescriptor rule, ISymbol at, params string[] arguments) =>
        findings.Add(Finding.At(rule, at.Locations.FirstOrDefault(), arguments));
}

/// <summary>The result of reading the parameters of a method.</summary>
/// <param name="Arguments">Arguments of the call, in order.</param>
/// <param name="RequiredServices">Services that must be registered.</param>
internal sealed record ParametersReadResult(
    IReadOnlyList<Argument> Arguments,
    IReadOnlyList<string> RequiredServices
);

/// <summary>Reads parameters that receive the payload as JSON.</summary>
internal static class JsonPayload
{
    public static Argument Read(IParameterSymbol parameter, JsonTypes json)
    {
        // If the JSON context lacks a nullable type such as int?, read the underlying type (int).
        // The argument can still be null, because OrElse handles an empty payload without reading
        // JSON.
        var type = json.Contains(parameter.Type)
            ? parameter.Type
            : ParameterShape.Underlying(parameter.Type)!;
        var read =
            ParameterShape.AcceptsNull(parameter.Type) && json.Contains(parameter.Type)
                ? "ReadJsonAsync"
                : "ReadNeededJsonAsync";
        var value = $"await {PlainPayload.Payloads}.{read}(context, {json.Metadata(type)})";
        return PlainPayload.OrElse(parameter, value);
    }
}
