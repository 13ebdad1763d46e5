namespace Waverless.Runtime.Managed;

/// <summary>Marks a parameter of a .NET function as a service from dependency injection.</summary>
/// <remarks>
/// The attribute is needed only for types that are not always registered. If the service is missing,
/// a nullable parameter receives null, and an optional parameter receives its default value.
/// </remarks>
[AttributeUsage(AttributeTargets.Parameter)]
public sealed class InjectAttribute : Attribute;
