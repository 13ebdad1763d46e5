using System.Buffers;
using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Serialization;

namespace Waverless.Jobs.Methods;

/// <summary>Declares and calls the methods with <see cref="JobAttribute"/>. Used by generated code.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class JobBinding
{
    /// <summary>Makes a function the method of a job.</summary>
    /// <param name="function">Builder of the function.</param>
    public static FunctionBuilder Declare(FunctionBuilder function)
    {
        ArgumentNullException.ThrowIfNull(function);
        function.Change(declared =>
            declared with
            {
                Manifest = declared.Manifest with { Traits = new() { IsJob = true } },
            }
        );
        return function.OnMessage();
    }

    /// <summary>Lets jobs find the instance of a class, or create one in their scope.</summary>
    /// <typeparam name="T">The class.</typeparam>
    /// <param name="services">Services of the host.</param>
    /// <param name="sequences">The <see cref="IEnumerable{T}"/> of each interface and base class.</param>
    public static void AddClass<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] T
    >(IServiceCollection services, params Type[] sequences)
        where T : class
    {
        services.TryAddSingleton(_ => new JobClass<T>(services, sequences));
        services.TryAddKeyedScoped(
            JobClass<T>.CreatedKey,
            static (scope, _) => ActivatorUtilities.CreateInstance<T>(scope)
        );
    }

    /// <summary>Returns the instance on which a job runs.</summary>
    /// <typeparam name="T">The class or interface that declares the job.</typeparam>
    /// <param name="scope">Services of the job.</param>
    public static T Resolve<T>(IServiceProvider scope)
        where T : class =>
        scope.GetService<T>()
        ?? scope.GetService<JobClass<T>>()?.Resolve(scope)
        ?? scope.GetRequiredService<T>();

    /// <summary>Returns the instance for a job that returns <c>void</c> and can be overridden.</summary>
    /// <typeparam name="T">The class or interface that declares the job.</typeparam>
    /// <param name="scope">Services of the job.</param>
    /// <param name="bind">Returns the job's method of an instance.</param>
    /// <exception cref="InvalidOperationException">The implementation is <c>async void</c>.</exception>
    public static T Resolve<T>(IServiceProvider scope, Func<T, Delegate> bind)
        where T : class
    {
        var instance = Resolve<T>(scope);
        return AsyncVoid.Find(instance, bind) is { } method
            ? throw new InvalidOperationException(
                $"'{method.DeclaringType?.Name}.{method.Name}' is async void, so its job would succeed "
                    + $"before the code has ended. Let the method of {TypeText.Of(typeof(T))} return a Task."
            )
            : instance;
    }

    /// <summary>Creates the response of a job.</summary>
    /// <typeparam name="T">Type of the result.</typeparam>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="value">The result.</param>
    /// <param name="type">JSON metadata of the type.</param>
    public static InvocationResult AnswerJson<T>(
        FunctionContext context,
        T value,
        JsonTypeInfo<T> type
    )
    {
        try
        {
            return context.AnswerJson(value, type);
        }
        catch (Exception failure)
            when (failure is JsonException || JsonCodec.IsUnsupported(failure))
        {
            // This status is not retried. Another attempt would repeat the work, and fail again.
            throw new InvocationRefusedException(
                InvocationStatus.BadPayload,
                $"'{context.Address}' has returned, but its result cannot be stored as JSON. Return an id "
                    + $"or nothing. {failure.Message}"
            );
        }
    }

    /// <summary>Serializes an argument.</summary>
    /// <typeparam name="T">Type of the parameter.</typeparam>
    /// <param name="name">Name of the parameter.</param>
    /// <param name="value">The argument.</param>
    /// <param name="type">JSON metadata of the type.</param>
    /// <exception cref="NotSupportedException">The job would receive another value.</exception>
    public static (string Name, byte[] Json) Write<T>(string name, T value, JsonTypeInfo<T> type)
    {
        byte[] json;
        try
        {
            json = JsonCodec.Write(value, type, LossPolicy.RefuseStale);
        }
        catch (Exception failure) when (failure is JsonException or NotSupportedException)
        {
            throw new NotSupportedException(
                $"A job cannot get the argument '{name}'. {failure.Message}",
                failure
            );
        }

        return UnsentParts.FindError(value, type, json) is { } error
            ? throw new NotSupportedException(
                $"A job cannot get the argument '{name}', because {error}"
            )
            : (name, json);
    }

    /// <summary>Creates a call.</summary>
    /// <param name="function">Address of the function, as <c>app/function</c>.</param>
    /// <param name="arguments">The results of <see cref="Write"/>.</param>
    public static JobCall Call(
        string function,
        params ReadOnlySpan<(string Name, byte[] Json)> arguments
    )
    {
        var payload = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(payload))
        {
            writer.WriteStartObject();
            foreach (var (name, json) in arguments)
            {
                writer.WritePropertyName(name);
                writer.WriteRawValue(json, skipInputValidation: true);
            }

            writer.WriteEndObject();
        }

        return new(FunctionAddress.Parse(function), payload.WrittenMemory);
    }

    /// <summary>Adds the argument of a <see cref="Stream"/> parameter to a call.</summary>
    /// <param name="call">The call with its other arguments.</param>
    /// <param name="name">Name of the parameter.</param>
    /// <param name="stream">The argument.</param>
    public static JobCall WithStream(JobCall call, string name, Stream stream)
    {
        ArgumentNullException.ThrowIfNull(call);
        ArgumentNullException.ThrowIfNull(stream, name);
        return new(call.Function, call.Payload, stream);
    }
}
