<?xml version="1.0"?>
<!DOCTYPE module PUBLIC "-//Checkstyle//DTD Checkstyle Configuration 1.3//EN" "https://checkstyle.org/dtds/configuration_1_3.dtd">
<!-- Sizes and a few shapes. A file that meets its limit has a second job: cut it there, not at a line count. No check here needs the syntax, which Checkstyle reads slowly:
     MethodSizesTest in `qa/architecture` has those that do. -->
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
  <module name="RegexpSingleline"><property name="fileExtensions" value="java"/><property name="format" value="static final [\w.]*Logger (?!LOG )"/><property name="message" value="a logger is named LOG"/></module>
  <module name="RegexpSingleline"><property name="fileExtensions" value="java"/><property name="format" value="^import .*\*;"/><property name="message" value="each import names one type or member"/></module>
</module>
