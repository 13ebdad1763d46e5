namespace Waverless.Experiments;

/// <summary>A workload did not get the expected response.</summary>
internal sealed class WrongResponseException(string message) : Exception(message);
