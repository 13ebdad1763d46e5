using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Waverless.Generators.Workflows;

/// <summary>A method call, method group, property read or object creation.</summary>
/// <param name="Operation">The expression.</param>
/// <param name="Member">The method, property or constructor.</param>
/// <param name="Receiver">Object whose member is used. Null for static members and constructors.</param>
/// <param name="Arguments">Arguments of a call or constructor.</param>
internal sealed record MemberUse(
    IOperation Operation,
    ISymbol Member,
    IOperation? Receiver,
    IReadOnlyList<IArgumentOperation> Arguments
)
{
    /// <summary>Member name that the compiler gives to every instance constructor.</summary>
    public const string New = WellKnownMemberNames.InstanceConstructorName;

    /// <summary>Full name of the type that declares the member.</summary>
    public string Type { get; } = Member.ContainingType.FullName();

    public IEnumerable<IParameterSymbol> Parameters => (Member as IMethodSymbol)?.Parameters ?? [];

    /// <summary>
    /// Whether the member is a workflow context method that is valid only in workflow code, such as
    /// <c>Step</c> or <c>Sleep</c>.
    /// </summary>
    public bool IsRecorded =>
        IsNewWork
        || Member.ContextRole()
            is "Cleanup"
                or "HoldOnBug"
                or "OnFailure"
                or "Changed"
                or "Version"
                or "Reply"
                or "Refuse"
                or "WaitForResult";

    /// <summary>Whether the member begins work, which a cancelled scope refuses.</summary>
    public bool IsNewWork =>
        Member.ContextRole()
            is "Step"
                or "Call"
                or "Sleep"
                or "SleepUntil"
                or "WaitForEvent"
                or "TryWaitForEvent"
                or "Race"
                or "Compensable"
                or "StartDetached"
                or "Write";

    /// <summary>
    /// Whether the member can access the workflow context through its receiver or an argument.
    /// </summary>
    public bool GetsContext => InputTypes.Any(Symbols.HasContext);

    /// <summary>Types of the receiver, the parameters and the arguments.</summary>
    public IEnumerable<ITypeSymbol?> InputTypes =>
        Arguments
            .Select(argument => argument.Value.WithoutConversions().Type)
            .Concat(Parameters.Select(parameter => parameter.Type))
            .Append(Receiver?.Type);

    /// <summary>
    /// Returns the member use that an operation represents. Null unless the operation is a call, a
    /// method group, a property read or an object creation.
    /// </summary>
    public static MemberUse? Of(IOperation? operation) =>
        operation switch
        {
            IInvocationOperation { TargetMethod.ContainingType: not null } call => new(
                call,
                call.TargetMethod,
                call.Instance,
                call.Arguments
            ),
            IMethodReferenceOperation { Method.ContainingType: not null } group => new(
                group,
                group.Method,
                group.Instance,
                []
            ),
            IPropertyReferenceOperation read => new(read, read.Property, read.Instance, []),
            IObjectCreationOperation { Constructor: { } constructor } creation => new(
                creation,
                constructor,
                null,
                creation.Arguments
            ),
            _ => null,
        };

    /// <summary>
    /// Creates a diagnostic whose message contains the member's name and <paramref name="text"/>.
    /// </summary>
    public Diagnostic Report(DiagnosticDescriptor rule, string text, bool isCertain = true)
    {
        var name = Member switch
        {
            { Name: New } => $"new {Member.ContainingType.Name}",
            IMethodSymbol { IsExtensionMethod: true } => Member.Name,
            _ => $"{Member.ContainingType.Name}.{Member.Name}",
        };
        return rule.At(Operation, isCertain, name, text);
    }
}
