using Waverless.Runtime.Managed;
using Waverless.Splitting.Pairs;

namespace Waverless.Splitting;

/// <summary>
/// Combines the values that the function returns for equal keys, so that fewer pairs are gathered.
/// </summary>
/// <remarks>
/// The combiner gets the earlier value first, and must be associative. It can run any number of times, so
/// the function that gathers still receives several values for a key.
/// </remarks>
/// <param name="method">
/// Name of a method of the same class, such as <c>static long Add(long a, long b)</c>.
/// </param>
[AttributeUsage(AttributeTargets.Method, Inherited = false)]
public sealed class CombineAttribute(string method) : Attribute, IFunctionSetting
{
    /// <summary>Name of the method that combines two values.</summary>
    public string Method { get; } = method;

    void IFunctionSetting.ApplyTo(SettingTarget target)
    {
        if (StageSignature.Of(target.Nearer).Combiner is null)
        {
            target.Function.SetCombiner(Method);
        }
    }
}

/// <summary>Declares a combiner in code.</summary>
public static class FunctionCombineExtensions
{
    /// <inheritdoc cref="CombineAttribute" path="/*[self::summary or self::remarks]"/>
    /// <typeparam name="TValue">Type of the values in the function's pairs.</typeparam>
    /// <param name="function">A function that splits or gathers, and returns pairs.</param>
    /// <param name="combine">Returns the value that replaces two values.</param>
    public static FunctionBuilder CombinesWith<TValue>(
        this FunctionBuilder function,
        Func<TValue, TValue, TValue> combine
    )
    {
        ArgumentNullException.ThrowIfNull(function);
        ArgumentNullException.ThrowIfNull(combine);
        function.SetCombiner(combine);
        return function;
    }

    internal static void SetCombiner(this FunctionBuilder function, object combiner) =>
        function.Change(declared =>
            declared with
            {
                Signature = new StageSignature { Combiner = combiner },
            }
        );
}
