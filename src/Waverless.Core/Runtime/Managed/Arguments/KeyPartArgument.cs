using System.Diagnostics.CodeAnalysis;

namespace Waverless.Runtime.Managed;

/// <summary>
/// Binds parameters to named placeholders in the key that started the invocation.
/// </summary>
[RequiresUnreferencedCode(DelegateBinding.ReflectionWarning)]
[RequiresDynamicCode(DelegateBinding.ReflectionWarning)]
internal static class KeyPartArgument
{
    public static ParameterBinder Bind(FunctionParameter parameter) =>
        (ParameterBinder)QueryParsers.Call(BindParsed<int>, parameter.ValueType, parameter);

    private static ParameterBinder BindParsed<T>(FunctionParameter parameter)
        where T : ISpanParsable<T>
    {
        var name = parameter.Declaration.Name!;
        if (!parameter.IsOptional)
        {
            return context => context.GetKeyPart<T>(name);
        }

        var substitute = parameter.Default;
        return context => context.TryGetKeyPart<T>(name, out var part) ? part : substitute;
    }
}
