using System.Text.Json;
using Waverless.Apps;
using Waverless.Invocations;

namespace Waverless.Runtime.Managed;

/// <summary>Gives functions access to ASP.NET Core, which this assembly does not reference.</summary>
internal sealed class HostResults
{
    /// <summary>Null if the host runs no HTTP requests, or lacks the package for them.</summary>
    public IWebFramework? Framework { get; set; }
}

/// <summary>Handles the parameters and return values whose types belong to ASP.NET Core.</summary>
internal interface IWebFramework
{
    /// <summary>Returns the JSON options of the host's endpoints.</summary>
    JsonSerializerOptions? JsonOptionsOf(IServiceProvider services);

    /// <summary>Returns whether the host changes the problem details that results write.</summary>
    bool CustomizesProblems(IServiceProvider services);

    /// <summary>Returns the function with the endpoint filters that it declares.</summary>
    ManagedFunction AddFilters(ManagedFunction function, FunctionManifest manifest);

    /// <summary>Runs an <c>IResult</c> with the services of the invocation.</summary>
    ValueTask<InvocationResult> RunAsync(FunctionContext context, object result);

    /// <summary>
    /// Returns a file, all files, the whole form, or an object that is filled from the form's fields. Null
    /// if the form has no file with the name.
    /// </summary>
    T? ReadForm<T>(FunctionContext context, string name);

    /// <summary>
    /// Returns the value that an <c>IResult</c> writes as JSON. For other kinds of results, returns the
    /// result itself.
    /// </summary>
    (object? Value, bool IsJson) ContentOf(object result);
}
