namespace Waverless.Runtime.Managed;

/// <summary>
/// Returns the argument for a parameter. A streamed payload must be buffered before this is called.
/// </summary>
/// <param name="context">Context of the invocation.</param>
internal delegate object? ParameterBinder(FunctionContext context);
