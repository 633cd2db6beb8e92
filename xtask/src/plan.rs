//! Everything that a task needs and the machine lacks. It is said as a whole before any of it is
//! installed.

use anyhow::Result;

use crate::{
    apt::{self, For, Missing, Package},
    conda::{self, Program},
    environments::{Environment, INSTALLERS},
    obstacles,
    run::say,
};

/// What is missing and can be installed. The methods that add to it leave out what is there.
#[derive(Default)]
pub(crate) struct Plan<'a> {
    packages: Vec<&'static Package>,
    /// What has to be made before anything can come from conda-forge or PyPI.
    installers: Option<Environment<'a>>,
    programs: Vec<&'static Program>,
    environments: Vec<Environment<'a>>,
}

impl<'a> Plan<'a> {
    /// Adds the distribution's packages for a purpose.
    pub(crate) fn with_packages(mut self, purpose: For) -> Self {
        for package in Missing::find(purpose).installable {
            if self.packages.iter().all(|planned| planned.0 != package.0) {
                self.packages.push(package);
            }
        }
        self
    }

    /// Adds programs from conda-forge, and what installs them.
    pub(crate) fn with_programs(mut self, programs: &[&'static Program]) -> Self {
        if conda::unsupported_platform().is_some() {
            return self;
        }

        for program in programs {
            if !program.is_installed() && !self.programs.contains(program) {
                self.programs.push(program);
            }
        }
        if self.programs.is_empty() { self } else { self.with_conda_installer() }
    }

    /// Adds what installs from conda-forge.
    pub(crate) fn with_conda_installer(self) -> Self {
        if conda::needs_installers() { self.with_installers() } else { self }
    }

    fn with_installers(mut self) -> Self {
        self.installers = Some(INSTALLERS).filter(|installers| !installers.is_current());
        if self.installers.is_some() { self.with_packages(For::Conda) } else { self }
    }

    /// Adds environments, and what installs them.
    pub(crate) fn with_environments(mut self, environments: &[Environment<'a>]) -> Self {
        self.environments.extend(environments.iter().filter(|wanted| !wanted.is_current()));
        if self.environments.iter().any(|missing| matches!(missing, Environment::Python(_))) {
            self = self.with_installers();
        }

        // Packages that are there need their interpreter as well, to run.
        let interpreters = environments.iter().map(|wanted| match wanted {
            Environment::Npm(_) => &conda::NODE,
            Environment::Python(_) => &conda::PYTHON,
        });
        self.with_programs(&interpreters.collect::<Vec<_>>())
    }

    /// Whether nothing is missing.
    pub(crate) fn is_empty(&self) -> bool {
        self.lines().is_empty()
    }

    /// Makes sure that the distribution's packages can be installed, if any are missing.
    ///
    /// # Errors
    ///
    /// The user has no rights to install them.
    pub(crate) fn obtain_rights(&self) -> Result<()> {
        if self.packages.is_empty() { Ok(()) } else { apt::obtain_rights(&self.packages) }
    }

    /// Says the plan, and installs it.
    ///
    /// # Errors
    ///
    /// As for [`Self::install`].
    pub(crate) fn carry_out(&self) -> Result<()> {
        self.announce();
        self.install()
    }

    /// Says what will be installed and where; nothing if nothing is missing.
    pub(crate) fn announce(&self) {
        self.lines().iter().for_each(|line| say(line));
    }

    fn lines(&self) -> Vec<String> {
        let packages = self.packages.iter().map(|Package(name, _, why)| format!("{name}: {why}"));
        let programs = self.programs.iter().map(|program| match program.prefix() {
            Ok(prefix) => format!("{} into {}: {}", program.spec, prefix.display(), program.reason),
            Err(error) => format!("{}, which has no place: {error}", program.spec),
        });

        let mut npm = Vec::new();
        let mut pip = Vec::new();
        for environment in self.installers.iter().chain(&self.environments) {
            let line = format!("{} into {}", environment.pins(), environment.destination());
            match environment {
                Environment::Npm(_) => npm.push(line),
                Environment::Python(_) => pip.push(line),
            }
        }

        let mut lines = [
            section("by apt, into the system, with what they depend on:", packages.collect()),
            section("from conda-forge, into the user's cache:", programs.collect()),
            section("by npm, into the clone:", npm),
            section("from PyPI, into the clone:", pip),
        ]
        .concat();
        if !lines.is_empty() {
            lines.insert(0, String::from("this is missing, and will be installed"));
        }
        lines
    }

    /// Installs everything, each part after what it needs.
    ///
    /// # Errors
    ///
    /// The user has no rights to install packages, or an installer fails.
    pub(crate) fn install(&self) -> Result<()> {
        self.install_packages()?;
        self.installers.iter().try_for_each(|installers| installers.install())?;

        // npm and Python are among the programs.
        self.programs.iter().try_for_each(|program| program.install())?;
        self.environments.iter().try_for_each(|environment| environment.install())
    }

    fn install_packages(&self) -> Result<()> {
        if self.packages.is_empty() {
            return Ok(());
        }

        // Only fresh lists tell what the release lacks.
        let missing = apt::update(&self.packages)?;
        obstacles::of_packages(&missing).iter().for_each(|sentence| say(sentence));

        if missing.installable.is_empty() { Ok(()) } else { apt::install(&missing.installable) }
    }
}

/// A heading with its items indented below it; nothing if there are no items.
fn section(heading: &str, items: Vec<String>) -> Vec<String> {
    if items.is_empty() {
        return items;
    }

    let items = items.iter().map(|item| format!("    {item}"));
    [format!("  {heading}")].into_iter().chain(items).collect()
}

#[cfg(test)]
mod tests {
    use super::{Environment, For, Package, Plan, conda};

    #[test]
    fn a_plan_without_work_says_nothing() {
        assert!(Plan::default().lines().is_empty());
    }

    #[test]
    fn a_plan_names_every_part_with_its_place() {
        let plan = Plan {
            packages: vec![&Package("jq", For::Test, "reads JSON")],
            installers: Some(Environment::Python("xtask")),
            programs: vec![&conda::NODE],
            environments: vec![Environment::Python("tests"), Environment::Npm("web")],
        };
        let prefix = conda::NODE.prefix().unwrap();

        let expected = [
            "this is missing, and will be installed",
            "  by apt, into the system, with what they depend on:",
            "    jq: reads JSON",
            "  from conda-forge, into the user's cache:",
            &format!("    nodejs=26 into {}: {}", prefix.display(), conda::NODE.reason),
            "  by npm, into the clone:",
            "    web/package-lock.json into web/node_modules",
            "  from PyPI, into the clone:",
            "    xtask/requirements.txt into xtask/.venv",
            "    tests/requirements.txt into tests/.venv",
        ];
        assert_eq!(plan.lines(), expected);
    }

    #[test]
    fn a_plan_leaves_out_the_headings_of_what_is_there() {
        let plan = Plan { environments: vec![Environment::Npm("web")], ..Plan::default() };
        assert_eq!(plan.lines().len(), 3);
    }
}
