<?xml version="1.0"?>
<!DOCTYPE module PUBLIC "-//Checkstyle//DTD Checkstyle Configuration 1.3//EN" "https://checkstyle.org/dtds/configuration_1_3.dtd">
<!-- Size limits and line-based rules. Split a file that reaches its limit by responsibility. Checkstyle parses slowly, so rules that need a
     syntax tree are in MethodSizesTest in `qa/architecture`. -->
<module name="Checker">
  <property name="severity" value="error"/>
  <module name="BeforeExecutionExclusionFileFilter"><property name="fileNamePattern" value="module\-info\.java$"/></module>
  <module name="SuppressionSingleFilter"><property name="files" value="[\\/]src[\\/]main[\\/]"/><property name="id" value="testFileLength"/></module>
  <module name="SuppressionSingleFilter"><property name="files" value="[\\/]src[\\/]test[\\/]"/><property name="id" value="mainFileLength"/></module>
  <module name="FileLength"><property name="id" value="mainFileLength"/><property name="max" value="700"/></module>
  <module name="FileLength"><property name="id" value="testFileLength"/><property name="max" value="1000"/></module>
  <module name="LineLength"><property name="max" value="140"/><property name="fileExtensions" value="java"/></module>
  <module name="JavadocPackage"><property name="fileExtensions" value="java"/></module>
  <module name="SuppressionSingleFilter"><property name="files" value="[\\/]src[\\/]test[\\/]"/><property name="checks" value="JavadocPackage"/></module>
  <module name="RegexpSingleline"><property name="fileExtensions" value="java"/><property name="format" value="static final [\w.]*Logger (?!LOG )"/><property name="message" value="a logger must be named LOG"/></module>
  <module name="RegexpSingleline"><property name="fileExtensions" value="java"/><property name="format" value="^import .*\*;"/><property name="message" value="wildcard imports are not allowed"/></module>
  <module name="RegexpSingleline"><property name="fileExtensions" value="java"/><property name="format" value="\.ignoreException\("/><property name="message" value="use ignoreExceptionsInstanceOf, which also matches subclasses"/></module>
</module>
