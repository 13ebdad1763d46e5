using System.Buffers;
using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Waverless.Apps;
using Waverless.Compatibility;
using Waverless.Runtime.Managed;
using Waverless.Serialization;

namespace Waverless.Jobs.Methods;

/// <summary>Declares and calls the methods with <see cref="JobAttribute"/>. Used by generated code.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class JobBinding
{
    /// <summary>
    /// Service key of the instances that are created for jobs, which the host's own code cannot see.
    /// </summary>
    private static readonly object CreatedKey = new();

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

    /// <summary>Lets the scope of a job create and dispose a class.</summary>
    /// <typeparam name="T">The class.</typeparam>
    /// <param name="services">Services of the host.</param>
    public static void AddClass<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] T
    >(IServiceCollection services)
        where T : class =>
        services.TryAddKeyedScoped(
            CreatedKey,
            static (scope, _) => ActivatorUtilities.CreateInstance<T>(scope)
        );

    /// <summary>Returns the registered instance of a class, or else a new one.</summary>
    /// <typeparam name="T">The class.</typeparam>
    /// <param name="scope">Services of the job.</param>
    /// <param name="interfaces">The interfaces under which the class can be registered.</param>
    public static T Resolve<T>(IServiceProvider scope, params ReadOnlySpan<Type> interfaces)
        where T : class
    {
        if (scope.GetService<T>() is { } registered)
        {
            return registered;
        }

        foreach (var type in interfaces)
        {
            if (scope.GetService(type) is T implementation)
            {
                return implementation;
            }
        }

        return scope.GetRequiredKeyedService<T>(CreatedKey);
    }

    /// <summary>Serializes an argument.</summary>
    /// <typeparam name="T">Type of the parameter.</typeparam>
    /// <param name="value">The argument.</param>
    /// <param name="type">JSON metadata of the type.</param>
    /// <exception cref="NotSupportedException">The job would receive another value.</exception>
    public static byte[] Write<T>(T value, JsonTypeInfo<T> type) =>
        JsonCodec.Write(value, type, LossPolicy.RefuseStale);

    /// <summary>Creates a call.</summary>
    /// <param name="function">Address of the function, as <c>app/function</c>.</param>
    /// <param name="arguments">The names of the parameters, and the results of <see cref="Write"/>.</param>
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
}
