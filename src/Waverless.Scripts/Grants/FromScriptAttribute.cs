namespace Waverless.Scripts;

/// <summary>Marks a parameter of a grant that the script supplies, although it could be a service.</summary>
[AttributeUsage(AttributeTargets.Parameter)]
public sealed class FromScriptAttribute : Attribute;
