using System.Collections.Immutable;
using System.Reflection;
using System.Text.Json.Serialization.Metadata;

namespace Waverless.Runtime.Managed;

/// <summary>Describes a function to the web framework, which creates the function's endpoints.</summary>
internal sealed record EndpointDeclaration
{
    /// <summary>The user's method. Its attributes become metadata of the endpoints.</summary>
    public MethodInfo? Method { get; init; }

    /// <summary>
    /// Class whose attributes apply. It can be derived from the class that declares the method.
    /// </summary>
    public Type? Class { get; init; }

    /// <summary>Whether the method is that of a delegate, and was not named by generated code.</summary>
    public bool IsDelegate { get; init; }

    /// <summary>The user's delegate, or a generated handler. Also set without an HTTP trigger.</summary>
    public Delegate? Code { get; init; }

    /// <summary>Metadata from the function's builder.</summary>
    public ImmutableArray<object> Metadata { get; init; } = [];

    /// <summary>The parameters that receive parts of the request.</summary>
    public ImmutableArray<EndpointParameter> Parameters { get; init; } = [];

    /// <summary>
    /// Whether a request starts a workflow, so that the method's result is not the response.
    /// </summary>
    public bool IsWorkflow { get; init; }

    /// <summary>The contract of the payload, if the registration has passed one.</summary>
    public JsonTypeInfo? Input { get; init; }

    /// <summary>The contract of a workflow's result. Null if it has none.</summary>
    public JsonTypeInfo? WorkflowResult { get; init; }

    /// <summary>Whether all HTTP triggers of the function have the method GET.</summary>
    public bool HasOnlyGet { get; init; }

    /// <summary>Sets the method of a delegate, unless a method is already set.</summary>
    public EndpointDeclaration For(Delegate handler) =>
        Method is not null
            ? this
            : this with
            {
                Method = handler.Method,
                IsDelegate = true,
                Class = MethodAncestry.ClassOf(handler),
            };
}

/// <summary>A parameter that receives a part of an HTTP request.</summary>
/// <param name="Part">Part that contains the value. Null for the whole body.</param>
/// <param name="Name">Name of the value in the request. Empty for the whole body.</param>
/// <param name="Type">Type of the parameter.</param>
/// <param name="IsOptional">Whether the value may be missing.</param>
internal sealed record EndpointParameter(RequestPart? Part, string Name, Type Type, bool IsOptional)
{
    /// <summary>Whether the parameter receives the partition key of a claim or of another value.</summary>
    public bool IsKeyCopy { get; init; }

    /// <summary>Whether the parameter reads the body while the body arrives.</summary>
    public bool IsStream => Part is null && PayloadTypes.IsStream(Type);

    /// <summary>Whether the body is deserialized from JSON.</summary>
    public bool IsJson => Part is null && !IsStream && !PayloadTypes.IsPlain(Type);

    public static EndpointParameter OfBody(Type type, bool isOptional) =>
        new(null, "", type, isOptional);
}

/// <summary>Metadata that stands for <c>[Authorize]</c>, which this assembly cannot reference.</summary>
/// <param name="Policy">Name of the policy. Null for the host's default policy.</param>
/// <param name="Roles">Comma-separated roles. The user needs at least one.</param>
/// <param name="Schemes">Authentication schemes, separated by commas.</param>
internal sealed record AccessRule(string? Policy, string? Roles, string? Schemes);

/// <summary>Metadata that stands for <c>[AllowAnonymous]</c>.</summary>
internal sealed record AnonymousAccess;
