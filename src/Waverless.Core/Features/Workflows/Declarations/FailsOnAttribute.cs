using Waverless.Runtime.Managed;

namespace Waverless.Workflows;

/// <summary>Declares an exception that fails a workflow and runs its compensations.</summary>
/// <param name="exception">Type of the exception, or one of its base types.</param>
/// <seealso cref="WorkflowFunctionBuilderExtensions.FailsOn{TException}"/>
[AttributeUsage(AttributeTargets.Method, AllowMultiple = true)]
public sealed class FailsOnAttribute(Type exception) : Attribute, IFunctionSetting
{
    /// <summary>Type of the exception.</summary>
    public Type Exception => exception;

    void IFunctionSetting.ApplyTo(SettingTarget target) =>
        target.Function.FailsOn(
            typeof(Exception).IsAssignableFrom(exception) && !exception.ContainsGenericParameters
                ? exception
                : throw target.Invalid(
                    $"[FailsOn] names '{exception}'; expected the type of an exception."
                )
        );
}
