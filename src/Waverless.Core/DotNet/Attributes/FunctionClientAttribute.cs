using Waverless.Invocations;

namespace Waverless.Functions;

/// <summary>
/// Marks a partial class as a typed client for a class of functions. The source generator adds one
/// method per function that can be called over HTTP or by other functions. The method takes the
/// function's input parameters, but not injected ones such as services, and an optional cancellation
/// token. The method returns a <c>FunctionCall&lt;T&gt;</c> for the function's result.
/// </summary>
/// <remarks>
/// The client is added as a scoped service, together with the functions of its project. Host code
/// without a scope passes <see cref="FunctionCaller.Create"/> to the client's constructor. The client also
/// has methods that send messages and jobs, and that start workflows.
/// </remarks>
/// <param name="functions">Class with <see cref="FunctionsAttribute"/>.</param>
/// <seealso cref="FunctionCall{T}"/>
[AttributeUsage(AttributeTargets.Class, Inherited = false)]
public sealed class FunctionClientAttribute(Type functions) : Attribute
{
    /// <summary>Class that contains the functions.</summary>
    public Type Functions { get; } = functions;
}
