using Waverless.Invocations;

namespace Waverless.Runtime.Managed;

/// <summary>Converts the response value of a function to an invocation result.</summary>
internal delegate InvocationResult ResponseWriter<in T>(FunctionContext context, T response);
