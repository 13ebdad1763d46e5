namespace Waverless.Jobs.Methods;

/// <summary>
/// Makes a method of a service or of its interface a job. <c>AddWaverless</c> adds the jobs of the host's
/// project. A library adds its jobs with the generated method <c>AddGeneratedFunctions()</c>.
/// </summary>
/// <remarks>
/// For <c>IScanner.Scan</c> or <c>Scanner.Scan</c>, the function is <c>jobs/scanner.scan</c>, and the
/// generated method <c>ScannerJobs.Scan</c> creates its <see cref="JobCall"/>. The arguments are stored by
/// name. A
/// <see cref="CancellationToken"/>, the <c>FunctionContext</c> and parameters with <c>[Inject]</c> are passed
/// when the job runs.
/// </remarks>
[AttributeUsage(AttributeTargets.Method, Inherited = false)]
public sealed class JobAttribute : Attribute
{
    /// <summary>Whether only one job of this method runs at a time, in the whole cluster.</summary>
    /// <value>Default: false.</value>
    public bool IsExclusive { get; set; }
}
