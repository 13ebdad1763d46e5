namespace Waverless.Outputs;

/// <summary>
/// Reads the output of the jobs and workflows of all hosts. Available through dependency injection.
/// </summary>
/// <remarks>An output keeps the tenant of the code that selected it. No owner is checked.</remarks>
public interface IWorkOutputs
{
    /// <summary>Selects the output of a job.</summary>
    WorkOutput OfJob(string id);

    /// <summary>Selects the output of a workflow.</summary>
    /// <param name="workflow">Function of the workflow, as <c>app/function</c>.</param>
    /// <param name="id">Id of the workflow.</param>
    /// <exception cref="ArgumentException">The address is invalid.</exception>
    WorkOutput OfWorkflow(string workflow, string id);
}
