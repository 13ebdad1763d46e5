using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Entities.Maintenance;
using Waverless.Invocations;
using Waverless.Runtime.Middleware;

namespace Waverless.Runtime.Managed;

/// <summary>A .NET function that the host has added.</summary>
internal sealed class FunctionRegistration
{
    private readonly FunctionDeclaration _declaration;
    private readonly Func<IServiceProviderIsService?, ManagedFunction> _bind;

    private ManagedFunction? _bound;

    private FunctionRegistration(
        FunctionDeclaration declaration,
        Func<IServiceProviderIsService?, ManagedFunction> bind
    )
    {
        _declaration = declaration;
        _bind = bind;
    }

    public FunctionAddress Address => _declaration.Address;

    public FunctionDeclaration Declaration => _declaration;

    public FunctionManifest Manifest => _declaration.Manifest;

    public IReadOnlyList<EntityKind> Entities => _declaration.Entities;

    /// <summary>Partition rules of the entity types that the function uses in its own app.</summary>
    public IEnumerable<PartitionRule> Rules =>
        Entities
            .Select(kind => kind.Rule)
            .Append(
                Manifest.Triggers.Any(trigger => trigger.Pattern.App is null)
                    ? _declaration.TriggerEntity?.Rule
                    : null
            )
            .OfType<PartitionRule>();

    /// <summary>Options of the function's JSON context. Null if it has none.</summary>
    public JsonSerializerOptions? Json => _declaration.Json?.Invoke();

    /// <summary>
    /// Creates a registration for a delegate with any supported signature. Uses reflection.
    /// </summary>
    /// <exception cref="ArgumentException">
    /// The address, the configuration or the signature is not valid.
    /// </exception>
    [RequiresUnreferencedCode(DelegateBinding.ReflectionWarning)]
    [RequiresDynamicCode(DelegateBinding.ReflectionWarning)]
    public static FunctionRegistration ForDelegate(
        string address,
        Delegate handler,
        Action<FunctionBuilder>? configure = null
    )
    {
        ArgumentNullException.ThrowIfNull(handler);
        return Create(
            FunctionDeclaration.Begin(address, configure, handler),
            declared =>
            {
                var declaration = SensitiveMembers.AddTo(declared, handler);
                try
                {
                    var binding = new DelegateBinding(declaration, handler);
                    return new FunctionRegistration(
                        declaration with
                        {
                            TriggerEntity = binding.Entity,
                            HasOwnWriter = binding.HasOwnWriter,
                            JsonResult = binding.JsonResult,
                            Manifest = declaration.Manifest with
                            {
                                TakesEntity = binding.Entity is not null,
                            },
                        },
                        binding.Bind
                    );
                }
                catch (SignatureException e)
                {
                    throw Invalid(declaration, e.Message, e);
                }
            }
        );
    }

    /// <summary>
    /// Creates a registration for a function with JSON input and output. Does not use reflection.
    /// </summary>
    /// <exception cref="ArgumentException">
    /// The address or the configuration is not valid.
    /// </exception>
    public static FunctionRegistration ForTyped<TIn, TOut>(
        string address,
        Func<TIn, FunctionContext, ValueTask<TOut>> handler,
        JsonTypeInfo<TIn> input,
        JsonTypeInfo<TOut> output,
        Action<FunctionBuilder>? configure = null
    )
    {
        ArgumentNullException.ThrowIfNull(handler);
        ArgumentNullException.ThrowIfNull(output);
        ArgumentNullException.ThrowIfNull(input);
        return ForInput(
            address,
            input,
            handler,
            (context, value) => context.AnswerJson(value, output),
            SensitiveMembers.Declare(WithCode(handler, configure), handler, input, output)
                + ReturnsJson<TOut>
        );
    }

    /// <summary>
    /// Creates a registration for a function with JSON input and no output. Does not use
    /// reflection.
    /// </summary>
    /// <exception cref="ArgumentException">
    /// The address or the configuration is not valid.
    /// </exception>
    public static FunctionRegistration ForTyped<TIn>(
        string address,
        Func<TIn, FunctionContext, ValueTask> handler,
        JsonTypeInfo<TIn> input,
        Action<FunctionBuilder>? configure = null
    )
    {
        ArgumentNullException.ThrowIfNull(handler);
        ArgumentNullException.ThrowIfNull(input);
        return ForInput(
            address,
            input,
            (payload, context) => FunctionResults.OfTaskAsync(handler(payload, context)),
            static (_, result) => result,
            SensitiveMembers.Declare(WithCode(handler, configure), handler, input, null)
        );
    }

    /// <summary>
    /// Creates a registration for a function that returns JSON. The function can read its payload
    /// from the context.
    /// </summary>
    /// <exception cref="ArgumentException">
    /// The address or the configuration is not valid.
    /// </exception>
    public static FunctionRegistration ForTyped<TOut>(
        string address,
        Func<FunctionContext, ValueTask<TOut>> handler,
        JsonTypeInfo<TOut> output,
        Action<FunctionBuilder>? configure = null
    )
    {
        ArgumentNullException.ThrowIfNull(handler);
        ArgumentNullException.ThrowIfNull(output);
        return ForInput<object, TOut>(
            address,
            null,
            (_, context) => handler(context),
            (context, value) => context.AnswerJson(value, output),
            SensitiveMembers.Declare(WithCode(handler, configure), handler, null, output)
                + ReturnsJson<TOut>
        );
    }

    /// <summary>
    /// Creates a registration for a function that reads its payload from the context and returns an
    /// invocation result.
    /// </summary>
    /// <exception cref="ArgumentException">
    /// The address or the configuration is not valid.
    /// </exception>
    public static FunctionRegistration ForContext(
        string address,
        Func<FunctionContext, ValueTask<InvocationResult>> handler,
        Action<FunctionBuilder>? configure = null,
        Action<FunctionDeclaration>? onBound = null
    )
    {
        ArgumentNullException.ThrowIfNull(handler);
        return Create(
            FunctionDeclaration.Begin(address, configure, handler),
            declaration =>
                new(
                    declaration,
                    _ =>
                    {
                        onBound?.Invoke(declaration);
                        return declaration.Bind(handler.Invoke);
                    }
                )
        );
    }

    /// <summary>Checks the required services and returns the function.</summary>
    /// <param name="known">
    /// Determines which types are registered services. Null if this is unknown.
    /// </param>
    /// <exception cref="SignatureException">
    /// A service is not registered, or the signature cannot be bound.
    /// </exception>
    public ManagedFunction Bind(IServiceProviderIsService? known)
    {
        foreach (var service in _declaration.Needs)
        {
            if (!service.IsRegistered(known))
            {
                throw new SignatureException(
                    $"It needs {service}, which is not registered as a service."
                        + NeededService.HintFor(service.Type)
                );
            }
        }

        return _bound ??= _bind(known);
    }

    /// <summary>Extends a configuration, so that the attributes of the user's delegate apply.</summary>
    public static Action<FunctionBuilder> WithCode(
        Delegate code,
        Action<FunctionBuilder>? configure
    ) =>
        builder =>
        {
            builder.Code = code;
            configure?.Invoke(builder);
        };

    private static void ReturnsJson<T>(FunctionBuilder builder) =>
        builder.Change(declared => declared with { JsonResult = typeof(T) });

    private static FunctionRegistration ForInput<TIn, TOut>(
        string address,
        JsonTypeInfo<TIn>? input,
        Func<TIn, FunctionContext, ValueTask<TOut>> handler,
        ResponseWriter<TOut> write,
        Action<FunctionBuilder>? configure
    ) =>
        Create(
            FunctionDeclaration.Begin(
                address,
                input is null
                    ? configure
                    : configure + (builder => builder.Binds(input, isOptional: false))
            ),
            declaration =>
                input is not null && declaration.Manifest.IsStartedByKeysOnly
                    ? throw Invalid(declaration, KeyPayload.Explain(typeof(TIn)))
                    : new(
                        declaration,
                        _ => MiddlewareBinding.Bind(declaration, input, handler, write)
                    )
        );

    /// <summary>Applies the attributes of the function's code.</summary>
    private static FunctionRegistration Create(
        FunctionBuilder builder,
        Func<FunctionDeclaration, FunctionRegistration> create
    )
    {
        var sources = builder.Declared.GeneratedSources ?? AttributeSource.Of(builder.Code);
        return create(builder.Declare(AttributeSource.OfOneFunction(sources)));
    }

    private static ArgumentException Invalid(
        FunctionDeclaration declaration,
        string reason,
        Exception? cause = null
    ) => new($"The function '{declaration.Address}' cannot be added. {reason}", cause);
}
