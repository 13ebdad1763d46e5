using System.Diagnostics.CodeAnalysis;
using System.Net.ServerSentEvents;
using System.Reflection;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.Primitives;
using Waverless.Apps;
using Waverless.AspNetCore.Functions;
using Waverless.Functions;
using Waverless.Invocations;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Splitting;

namespace Waverless.AspNetCore.Endpoints;

/// <summary>
/// Adds the metadata from which ASP.NET Core describes an endpoint in the host's OpenAPI document.
/// </summary>
internal static class EndpointDescription
{
    public const string Throttled =
        "A limit is reached. The header Retry-After contains the seconds to wait.";

    private const string Binary = "application/octet-stream";
    private const string Text = "text/plain";
    private const string Problem = "application/problem+json";

    private static readonly MethodInfo _withoutResult = new Action(static () => { }).Method;

    /// <summary>The responses of a function that splits. They have no schema of the host's JSON.</summary>
    public static IEnumerable<(int Status, string Description)> UploadResponses =>
        [
            (
                StatusCodes.Status200OK,
                "With wait=cascade, the run has succeeded. The body is the run as JSON."
            ),
            (StatusCodes.Status202Accepted, "The input is stored. The body is the run as JSON."),
            (StatusCodes.Status400BadRequest, "The name of the run or the input is not valid."),
            (
                StatusCodes.Status409Conflict,
                "A run with this name has not ended, or this run was cancelled."
            ),
            (StatusCodes.Status413PayloadTooLarge, "The input or one of its records is too large."),
        ];

    public static void Add(IEndpointConventionBuilder endpoint, OwnRoute route)
    {
        if (route.Splits)
        {
            AddUpload(endpoint, route);
            return;
        }

        var returned = ReturnTypes.ValueOf(route.Declared.Method);
        var isUntyped =
            returned == typeof(FunctionResponse) || returned == typeof(InvocationResult);

        // The return type of the method is the default schema of the response.
        var method = isUntyped || route.Declared.IsWorkflow ? null : route.Declared.Method;
        var parameters = ParametersOf(route).Select(one => Describe(route, one)).ToArray();
        endpoint.WithMetadata(method ?? _withoutResult, new TagsAttribute(route.Function.App));
        endpoint.WithMetadata(parameters);
        endpoint.WithMetadata([.. ResponsesOf(route, isUntyped ? typeof(void) : returned)]);
        if (route.Trigger.Verb != HttpVerb.Get && route.ReadsForm)
        {
            endpoint.WithMetadata(FormTypesOf(route));
        }

        if (method is not null && typeof(IEndpointMetadataProvider).IsAssignableFrom(returned))
        {
            endpoint.Add(builder => AddTypedResults(builder, method, returned));
        }
    }

    /// <summary>Describes the upload. The method's parameters and result belong to one part.</summary>
    private static void AddUpload(IEndpointConventionBuilder endpoint, OwnRoute route)
    {
        EndpointParameter[] parameters =
        [
            .. from name in RouteNamesOf(route)
            select new EndpointParameter(
                RequestPart.Route,
                name,
                typeof(string),
                IsOptional: false
            ),
            new(RequestPart.Query, "run", typeof(string), IsOptional: true),
            new(RequestPart.Query, "wait", typeof(string), IsOptional: true),
            .. route.Declared.Parameters.Where(one =>
                one.Part == RequestPart.Query && !RunParameters.IsReserved(one.Name)
            ),
            new(null, "body", typeof(Stream), IsOptional: false),
        ];
        endpoint.WithMetadata(_withoutResult, new TagsAttribute(route.Function.App));
        endpoint.WithMetadata(Array.ConvertAll(parameters, one => Describe(route, one)));
        foreach (var (status, description) in UploadResponses)
        {
            endpoint.WithMetadata(
                new ProducesResponseTypeMetadata(status, typeof(void)) { Description = description }
            );
        }
    }

    /// <summary>Returns the parameters that requests with the route's method can have.</summary>
    private static IEnumerable<EndpointParameter> ParametersOf(OwnRoute route)
    {
        var all = route.Declared.Parameters;
        var isGet = route.Trigger.Verb == HttpVerb.Get;
        var hasBody = route.Trigger.Verb is not (HttpVerb.Get or HttpVerb.Delete);

        // An array without an attribute is declared twice: as the body and as a query parameter.
        bool IsBodyArray(EndpointParameter one) => one.Type.IsArray && one.Type == route.Body?.Type;
        var isQueried = all.Any(one => one.Part == RequestPart.Query && IsBodyArray(one));
        var unbound = RouteNamesOf(route)
            .Except(
                all.Where(one => one.Part == RequestPart.Route).Select(one => one.Name),
                StringComparer.OrdinalIgnoreCase
            )
            .Select(name => new EndpointParameter(
                RequestPart.Route,
                name,
                typeof(string),
                IsOptional: false
            ));
        return unbound
            .Concat(all)
            .Where(one =>
                one.Part switch
                {
                    null => isQueried ? hasBody : !isGet,
                    RequestPart.Form => !isGet,
                    RequestPart.Query => !(hasBody && IsBodyArray(one)),
                    _ => true,
                }
            );
    }

    private static IEnumerable<string> RouteNamesOf(OwnRoute route) =>
        route.Template.Template.Parameters.Select(one => one.Name!);

    /// <summary>Returns the parameters of a method, and those of the constructors of its groups.</summary>
    [UnconditionalSuppressMessage(
        "Trimming",
        "IL2075",
        Justification = "Only adds to the description."
    )]
    public static IEnumerable<ParameterInfo> DeclarationsOf(MethodInfo? method) =>
        (method?.GetParameters() ?? []).SelectMany(one =>
            one.IsDefined(typeof(AsParametersAttribute))
                ? one.ParameterType.GetConstructors().SelectMany(created => created.GetParameters())
                : [one]
        );

    private static Binding Describe(OwnRoute route, EndpointParameter parameter)
    {
        var declared = DeclarationsOf(route.Declared.Method)
            .FirstOrDefault(one => Declares(one, parameter));
        var isRouted = route.Trigger.Route is not null;
        var (name, type) = (parameter.Name, parameter.Type);
        if (parameter.Part == RequestPart.Route)
        {
            name =
                RouteNamesOf(route)
                    .FirstOrDefault(one =>
                        one.Equals(parameter.Name, StringComparison.OrdinalIgnoreCase)
                    )
                ?? name;
        }

        Attribute source = parameter.Part switch
        {
            RequestPart.Route when isRouted => new FromRouteAttribute { Name = name },
            RequestPart.Route or RequestPart.Query => new FromQueryAttribute { Name = name },
            RequestPart.Header => new FromHeaderAttribute { Name = name },
            RequestPart.Form => new FromFormAttribute { Name = name },
            _ => new FromBodyAttribute(),
        };
        if (parameter.Part is null)
        {
            (name, type) = ("body", route.TakesJson ? type : typeof(Stream));
        }
        else if (parameter.Part != RequestPart.Form)
        {
            type = SchemaTypeOf(type);
        }

        var attributes = declared
            ?.GetCustomAttributes()
            .Where(one => one.GetType() != source.GetType());
        var member = declared?.Member ?? _withoutResult;

        // The names of the bindings must differ, also for a header and a query parameter with one name. The
        // document finds a form's binding by name, and lists the members of a type without TryParse.
        var isForm = parameter.Part == RequestPart.Form;
        return new Binding(
            isForm ? name : $"{parameter.Part} {name}",
            new DescribedParameter(member, name, type, [source, .. attributes ?? []], declared),
            parameter.IsOptional || (parameter.Part is not null && type.IsArray),
            HasTryParse: isForm && !FormModels.IsModel(type) && type != typeof(IFormCollection)
        );
    }

    /// <summary>Describes the user's own parsable types as the strings from which they are parsed.</summary>
    private static Type SchemaTypeOf(Type declared)
    {
        var item = declared.GetElementType() ?? declared;
        item = Nullable.GetUnderlyingType(item) ?? item;
        return item.IsEnum || item.Namespace == nameof(System) ? declared
            : declared.IsArray || item == typeof(StringValues) ? typeof(string[])
            : typeof(string);
    }

    public static bool Declares(ParameterInfo declared, EndpointParameter parameter) =>
        declared.ParameterType == parameter.Type
        && (
            parameter.Part is null
            || parameter.Name
                == (
                    declared.GetCustomAttribute<FromQueryAttribute>()?.Name
                    ?? declared.GetCustomAttribute<FromHeaderAttribute>()?.Name
                    ?? declared.Name
                )
        );

    /// <summary>Returns the media types of a form. Routing rejects all other types.</summary>
    private static AcceptsMetadata FormTypesOf(OwnRoute route)
    {
        const string Multipart = "multipart/form-data";
        var hasFiles = route.Declared.Parameters.Any(one =>
            one.Type == typeof(IFormFile) || one.Type == typeof(IFormFileCollection)
        );
        return new(hasFiles ? [Multipart] : [Multipart, "application/x-www-form-urlencoded"]);
    }

    private static IEnumerable<object> ResponsesOf(OwnRoute route, Type returned)
    {
        var item = GenericTypes.ArgumentOf(returned, typeof(IAsyncEnumerable<>));
        if (route.Declared.IsWorkflow)
        {
            yield return Response(StatusCodes.Status202Accepted, typeof(string), Text);
        }
        else if (returned == typeof(void) || returned == typeof(IResult))
        {
            yield return new ProducesResponseTypeMetadata(StatusCodes.Status200OK, typeof(void));
        }
        else if (!typeof(IResult).IsAssignableFrom(returned))
        {
            var isBinary =
                returned == typeof(byte[])
                || returned == typeof(ReadOnlyMemory<byte>)
                || typeof(Stream).IsAssignableFrom(returned);
            var (type, media) =
                isBinary ? (typeof(Stream), Binary)
                : returned == typeof(string) ? (returned, Text)
                : GenericTypes.ArgumentOf(item, typeof(SseItem<>)) is not null
                    ? (typeof(string), MediaType.Events)
                : (returned, MediaType.Json);
            yield return Response(StatusCodes.Status200OK, type, media);
        }

        if (!route.Declared.Parameters.IsEmpty)
        {
            yield return Response(
                StatusCodes.Status400BadRequest,
                typeof(HttpValidationProblemDetails),
                Problem
            );
        }

        if (route.IsLimited)
        {
            yield return new ProducesResponseTypeMetadata(
                StatusCodes.Status429TooManyRequests,
                typeof(ProblemDetails),
                [Problem]
            )
            {
                Description = Throttled,
            };
        }

        yield return Response(
            StatusCodes.Status500InternalServerError,
            typeof(ProblemDetails),
            Problem
        );
    }

    private static ProducesResponseTypeMetadata Response(int status, Type type, string media) =>
        new(status, type, [media]);

    /// <summary>Lets a type such as <c>Results&lt;Ok&lt;T&gt;, NotFound&gt;</c> describe itself.</summary>
    [UnconditionalSuppressMessage(
        "Trimming",
        "IL2060",
        Justification = "The interface is known to be kept."
    )]
    private static void AddTypedResults(EndpointBuilder builder, MethodInfo method, Type returned)
    {
        if (RuntimeFeature.IsDynamicCodeSupported)
        {
            new Action<MethodInfo, EndpointBuilder>(
                Populate<Microsoft.AspNetCore.Http.HttpResults.Ok>
            )
                .Method.GetGenericMethodDefinition()
                .MakeGenericMethod(returned)
                .Invoke(null, [method, builder]);
        }
    }

    private static void Populate<T>(MethodInfo method, EndpointBuilder builder)
        where T : IEndpointMetadataProvider => T.PopulateMetadata(method, builder);

    private sealed record Binding(
        string Name,
        ParameterInfo ParameterInfo,
        bool IsOptional,
        bool HasTryParse
    ) : IParameterBindingMetadata
    {
        public bool HasBindAsync => false;
    }
}
